/** Describes what a director does, from its kernel and from tcpdump. Neither keepalived nor the agent is asked. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { buildHostCommand, runScript } from '../../../vm-lab/exec.ts';
import type { Machine } from '../../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { eventually } from '../../wait.ts';

/** Protocol 112 is VRRP, and 51 is AH. */
const TCPDUMP = 'ip netns exec servers tcpdump -i any --immediate-mode -B 256 -s 256 -letnv proto 112 or proto 51';

const READ_KERNEL = `ipvsadm -Sn; echo ==; ipvsadm -Ln --thresholds; echo ==; ip -o address show scope global; echo ==
ip -4 route show table all; echo ==; cat /run/differential/log`;

/** The fields that change from packet to packet or from machine to machine, and that no receiver evaluates. */
const VOLATILE_FIELDS = /ifindex \d+ |id \d+, offset 0, flags \[\w+\], |flowlabel \w+, |,seq=\w+|,icv=\w+/g;

export class Observer {
  readonly #lab: Lab;
  readonly #machine: Machine;
  readonly #tcpdump: ChildProcess;
  /** The last advertisement of each virtual router to each destination. */
  readonly #adverts = new Map<string, string>();
  #messages = '';

  constructor(lab: Lab, machine: Machine) {
    this.#lab = lab;
    this.#machine = machine;
    const [file = '', ...args] = buildHostCommand(lab, machine, ['timeout', '3600', ...TCPDUMP.split(' ')]);
    const tcpdump = spawn(file, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#tcpdump = tcpdump;
    tcpdump.stderr.on('data', (text) => {
      this.#messages += text;
    });
    // tcpdump prints the payload of an IPv4 packet on a second, indented line.
    let packet = '';
    createInterface({ input: tcpdump.stdout }).on('line', (line) => {
      packet = line.startsWith(' ') ? packet + line : line;
      this.#record(packet.replaceAll(VOLATILE_FIELDS, '').replaceAll(/\s+/g, ' '));
    });
  }

  async waitUntilListening(): Promise<void> {
    await eventually(
      async () => this.#messages,
      (text) => text.includes('listening on'),
      30_000,
    );
  }

  forgetAdverts(): void {
    this.#adverts.clear();
  }

  stop(): void {
    this.#tcpdump.kill();
  }

  /** Returns one sorted line for each IPVS entry, VIP, route, advertisement and logged event. */
  async observe(): Promise<string[]> {
    const output = await runScript(this.#lab, this.#machine, READ_KERNEL);
    const [rules = [], limits = [], addresses = [], routes = [], log = []] = output
      .split(/^==$/m)
      .map((section) => section.split('\n').filter((line) => line !== ''));
    return [
      ...rules.map((rule) => `ipvs ${rule.trim()}`),
      ...limits.flatMap(formatThresholds),
      ...addresses.flatMap(formatVip),
      ...routes.flatMap(formatRoute),
      ...[...this.#adverts.values()].map((advert) => `advert ${advert}`),
      ...[...Map.groupBy(log, (line) => line)].map(([line, all]) => `log ${all.length}x ${line}`),
    ].sort();
  }

  #record(packet: string): void {
    const [, device, destination, vrid] = /^(\S+) .* > (\S+): .*vrid (\d+)/.exec(packet) ?? [];
    if (vrid !== undefined) this.#adverts.set(`${device} ${destination} ${vrid}`, packet);
  }
}

/** `ipvsadm -S` omits the connection thresholds. */
function formatThresholds(line: string): string[] {
  const [, destination, upper, lower] = /-> (\S+) +(\d+) +(\d+)/.exec(line) ?? [];
  return upper === undefined || upper === '0' ? [] : [`ipvs thresholds ${destination} ${upper} ${lower}`];
}

function formatVip(line: string): string[] {
  const [, device = '', , address = ''] = line.split(/\s+/);
  return device.startsWith('eth') || /[.:]11\//.test(address) ? [] : [`vip ${address} on ${device}`];
}

/** The `proto` of a route only names the program that added it. */
function formatRoute(line: string): string[] {
  return /proto kernel|dev eth/.test(line) ? [] : [`route ${line.replace(/ proto \S+/, '').trim()}`];
}

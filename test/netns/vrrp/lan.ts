/**
 * A test LAN for VRRP, made of network namespaces, with one bridge per interface name. {@link VrrpLan.close} kills its
 * programs and removes the namespaces.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PacketCapture, VRRP_AND_ANNOUNCEMENTS } from './packet-capture.ts';

/** The namespace that contains the bridges. */
const LAN = 'lan';

/** Keeps the machine's load from distorting a program's timing. Unlike real-time priority, it cannot starve others. */
export const HIGH_PRIORITY = ['nice', '-n', '-20'];

/** The start of a supervisor takes up to two seconds of processor time, which it shares with the other tests. */
export const START_TIMEOUT_MS = 60_000;

interface CaptureOptions {
  readonly host?: string;
  readonly on?: 'eth1' | 'eth2';
  readonly filter?: string;
}

export class VrrpLan {
  readonly dir = mkdtempSync(join(tmpdir(), 'vrrp-lan-'));
  readonly #prefix: string;
  readonly #hosts: string[] = [];
  readonly #children: ChildProcess[] = [];
  static #count = 0;

  constructor() {
    this.#prefix = `vl${process.pid}-${VrrpLan.#count++}`;
    this.#addNamespace(LAN);
    // One bridge per interface name. On a shared bridge, hosts would answer ARP for eth1's address with eth2's MAC.
    this.#batch(
      LAN,
      ['eth1', 'eth2'].flatMap((name) => [
        `link add br-${name} type bridge forward_delay 0 mcast_snooping 0`,
        `link set br-${name} up`,
      ]),
    );
  }

  /**
   * Captures the packets on a host's interface, or by default on the eth1 bridge.
   * @param filter - a narrower tcpdump filter, for floods that would make tcpdump drop packets
   */
  startCapture({
    host = LAN,
    on = 'eth1',
    filter = VRRP_AND_ANNOUNCEMENTS,
  }: CaptureOptions = {}): Promise<PacketCapture> {
    const device = host === LAN ? `br-${on}` : on;
    // Buffer bursts of thousands of small frames, which arrive faster than tcpdump writes them.
    const bufferArgs = ['-B', '16384', '-s', '1600'];
    const dump = ['tcpdump', '-n', '-U', '-w', '-', '--immediate-mode', ...bufferArgs, '-i', device, filter];
    return PacketCapture.attach(this.spawn(host, dump));
  }

  /**
   * Adds a host with `eth1` and optionally `eth2`, each with one or more addresses. MACs are fixed (02:00:00:00:01:01
   * for eth1 of the first host) and determine the link-local addresses. Duplicate address detection is off.
   */
  addHost(host: string, addresses: Readonly<Record<string, string | readonly string[]>>): void {
    this.#addNamespace(host);
    const number = this.#hosts.length - 1;
    const interfaces = Object.entries(addresses).map(([name, own]) => ({ name, own: [own].flat() }));
    this.exec(host, 'sysctl', '-qw', 'net.ipv6.conf.all.accept_dad=0', 'net.ipv6.conf.default.accept_dad=0');
    this.#batch(
      host,
      interfaces.flatMap(({ name, own }) => [
        `link add ${name} address ${buildMac(name, number)} type veth peer name ${host}${name} netns ${this.namespace(LAN)}`,
        ...own.map((address) => `addr add ${address}/${address.includes(':') ? '64' : '24'} dev ${name}`),
        `link set ${name} up`,
      ]),
    );
    this.#batch(
      LAN,
      interfaces.map(({ name }) => `link set ${host}${name} master br-${name} up`),
    );
  }

  namespace(host: string): string {
    return `${this.#prefix}-${host}`;
  }

  /** Returns the link-local address of a host's interface. */
  linkLocal(host: string, name = 'eth1'): string {
    const [, , , , high, low] = buildMac(name, this.#hosts.indexOf(host)).split(':');
    return `fe80::ff:fe00:${Number(high)}${low}`;
  }

  ip(host: string, line: string): string {
    return execFileSync('ip', ['-n', this.namespace(host), ...line.split(' ')], { encoding: 'utf8' });
  }

  exec(host: string, ...command: string[]): string {
    return execFileSync('ip', ['netns', 'exec', this.namespace(host), ...command], { encoding: 'utf8' });
  }

  /** Starts a program on a host. `close` kills it. */
  spawn(host: string, command: readonly string[]): ChildProcess {
    const child = spawn('ip', ['netns', 'exec', this.namespace(host), ...command], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#children.push(child);
    return child;
  }

  /** Disconnects a host from the bridge while its carrier stays up. `heal` reconnects it. */
  cut(host: string, name = 'eth1'): void {
    this.ip(LAN, `link set ${host}${name} nomaster`);
  }

  heal(host: string, name = 'eth1'): void {
    this.ip(LAN, `link set ${host}${name} master br-${name}`);
  }

  /** Takes a host's carrier down. `plug` restores it. */
  unplug(host: string, name = 'eth1'): void {
    this.ip(LAN, `link set ${host}${name} down`);
  }

  plug(host: string, name = 'eth1'): void {
    this.ip(LAN, `link set ${host}${name} up`);
  }

  /** Returns whether the host has the address on an interface other than the loopback. */
  hasAddress(host: string, address: string): boolean {
    const lines = this.ip(host, '-o addr show').split('\n');
    return lines.some((line) => line.includes(` ${address}/`) && !/^\d+: lo /.test(line));
  }

  /** Returns the remaining lifetime in seconds of an address on the loopback, or undefined if it is not there. */
  getLoopbackLifetime(host: string, address: string): number | undefined {
    const lines = this.ip(host, '-o addr show dev lo').split('\n');
    const [, seconds] = /valid_lft (\d+)sec/.exec(lines.find((line) => line.includes(` ${address}/`)) ?? '') ?? [];
    return seconds === undefined ? undefined : Number(seconds);
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL');
    for (const host of this.#hosts) execFileSync('ip', ['netns', 'del', this.namespace(host)]);
    rmSync(this.dir, { recursive: true, force: true });
  }

  #addNamespace(host: string): void {
    execFileSync('ip', ['netns', 'add', this.namespace(host)]);
    this.#hosts.push(host);
    this.ip(host, 'link set lo up');
  }

  /** Runs several `ip` commands in one process. */
  #batch(host: string, lines: readonly string[]): void {
    execFileSync('ip', ['-n', this.namespace(host), '-batch', '-'], { input: `${lines.join('\n')}\n` });
  }
}

function buildMac(name: string, number: number): string {
  return `02:00:00:00:0${name.at(-1)}:0${number}`;
}

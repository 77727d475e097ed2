/**
 * A simulated machine without an agent. It accepts the same commands as a real host, updates its state accordingly, and
 * prints facts in the same format.
 */
import { AGENT_PATHS } from '../../../src/controller/host/desired/agent-units.ts';
import { toSysctlPath } from '../../../src/controller/host/facts/sysctls.ts';
import type { Command, CommandArgument } from '../../../src/controller/transport/shell/command.ts';

/** The release that every machine has. */
export const RELEASE_NAMES = { hash: 'bb', node: '22', vrrpParts: 'b0' };

export class SimulatedMachine {
  readonly name: string;
  /** What lvsctl has added, in the words of `ip`. */
  readonly addresses = new Set<string>();
  readonly rules = new Set<string>();
  readonly linksUp = new Set<string>();
  readonly guePorts = new Set<string>();
  gre: string | null = null;
  via: string | null = null;
  readonly files = new Map<string, string>();
  readonly modules = new Set<string>();
  readonly active = new Set<string>();
  readonly enabled = new Set<string>();
  readonly releases = new Set([RELEASE_NAMES.hash]);
  sysctls = new Map<string, string>([['net.ipv4.ip_forward', '0']]);
  current: string | null = null;
  hasScriptUser = true;

  constructor(name: string) {
    this.name = name;
    for (const scope of ['all', 'lo'])
      this.sysctls.set(`net.ipv4.conf.${scope}.arp_ignore`, '0').set(`net.ipv4.conf.${scope}.arp_announce`, '0');
  }

  /** Whether the machine would take a VIP's clients from the directors. */
  get answersArpForVips(): boolean {
    const hasVip = [...this.addresses].some((address) => /^[\d./]+ dev (lo|tunl0)$/.test(address));
    return hasVip && this.sysctls.get('net.ipv4.conf.all.arp_ignore') !== '1';
  }

  /** @returns what the command prints */
  perform(command: Command): string {
    if (command.kind === 'run') return this.runProgram(command.argv.map(toText), toText(command.stdin ?? ''));
    if (command.kind === 'write') this.files.set(command.path, toText(command.content));
    else if (command.kind === 'remove') this.files.delete(command.path);
    else if (command.path.endsWith('/current')) this.current = command.target.split('/').at(-1) ?? null;
    return '';
  }

  runProgram([program = '', ...rest]: readonly string[], _input: string): string {
    const programs = {
      ip: () => this.#ip(rest.join(' ').replace(/^-6 /, '')),
      cp: () => this.files.set(rest[1], this.files.get(rest[0]) ?? ''),
      modprobe: () => rest.slice(1).map((name) => this.modules.add(name)),
      sysctl: () => rest.slice(2).map((pair) => this.sysctls.set(...pair.split(/=(.*)/, 2))),
      systemctl: () => this.#systemctl(rest),
      mv: () => this.releases.add(rest.at(-1).split('/').at(-1)),
      rm: () => this.#removePaths(rest.slice(1)),
      useradd: () => (this.hasScriptUser = true),
      userdel: () => (this.hasScriptUser = false),
    };
    programs[program]?.();
    return '';
  }

  /** Returns the output of the script that reads a fact, or undefined if the fact is not simulated. */
  print(name: string, script: string): string | undefined {
    const key = () => this.files.get(AGENT_PATHS.exchangeKey) ?? '';
    if (name === 'texts') return this.printFiles(extractWords(script, /head (.*) 2>/));
    if (name === 'exchange key') return key();
    const listLines = {
      system: () => ['kernel 6.1', 'arch x64', 'systemd', 'libstdc++.so.6', 'libatomic.so.1', 'glibc 2.36'],
      modules: () =>
        extractWords(script, /for m in (.*); do/).map(
          (own) => `${own} ${this.modules.has(own) ? 'loaded' : 'available'}`,
        ),
      network: () => [
        ...prefix('up', this.linksUp),
        ...this.listAddressLines(),
        ...[...this.rules].map((rule) => rule.replace(/(.*) priority (\d+)/, '$2:\t$1')),
        this.via && `default via ${this.via} dev eth2`,
      ],
      tunnels: () => [
        ...[...this.guePorts].map((port) => `port ${port}`),
        this.gre && `9: lvs-gre <${this.linksUp.has('lvs-gre') ? 'UP' : ''}> gre remote any ${this.gre} ttl inherit`,
      ],
      units: () => [...prefix('active', this.active), ...prefix('enabled', this.enabled)],
      agent: () => [
        ...[...this.releases].map((own) => `release ${own} ${RELEASE_NAMES.node} ${RELEASE_NAMES.vrrpParts}`),
        this.current && `current ${this.current}\ncommand`,
        key() && `key ${key().split('\n')[0]}`,
      ],
    }[name];
    return listLines && toLines(listLines());
  }

  listAddressLines(addresses: Iterable<string> = this.addresses): string[] {
    return [...addresses].map((own) => own.replace(/(\S+) dev (\S+)/, '1: $2    inet $1 scope host $2'));
  }

  /** Prints the files that exist, as `head -v` does. */
  printFiles(paths: readonly string[]): string {
    const scriptUser = this.hasScriptUser ? 'lvs-script:x:999:999::/nonexistent:/usr/sbin/nologin\n' : '';
    const generated = new Map([
      ...[...this.sysctls].map(([key, value]) => [toSysctlPath(key), `${value}\n`] as const),
      ['/etc/passwd', `root:x:0:0:root:/root:/bin/sh\n${scriptUser}`],
    ]);
    return paths
      .flatMap((path) => {
        const content = generated.get(path) ?? this.files.get(path);
        return content === undefined ? [] : `==> ${path} <==\n${content}`;
      })
      .join('\n');
  }

  #removePaths(paths: readonly string[]): void {
    for (const file of this.files.keys()) if (paths.some((path) => file.startsWith(path))) this.files.delete(file);
    if (!paths.includes(AGENT_PATHS.root)) return;
    this.releases.clear();
    this.current = null;
  }

  #ip(line: string): void {
    const [, action = '', what = ''] = /^(\S+ \S+) (.*)$/.exec(line) ?? [];
    const [first, second, third] = what.split(' ');
    const actions = {
      'addr add': () => this.addresses.add(`${first} dev ${third}`),
      'addr del': () => this.addresses.delete(what),
      'rule add': () => this.rules.add(what),
      'rule del': () => this.rules.delete(what),
      'route replace': () => (this.via = third),
      'route flush': () => (this.via = null),
      'link set': () => this.linksUp[second === 'up' ? 'add' : 'delete'](first),
      'link add': () => (this.gre = /local .*/.exec(what)[0]),
      'link del': () => {
        this.gre = null;
        this.linksUp.delete(first);
      },
      'fou add': () => this.guePorts.add(`${second} gue`),
      'fou del': () => this.guePorts.delete(`${second} gue`),
    };
    actions[action]?.();
  }

  #systemctl([verb, ...words]: readonly string[]): void {
    const unit = words.at(-1) ?? '';
    if (verb === 'enable') this.enabled.add(unit);
    if (verb === 'disable') this.enabled.delete(unit);
    if (verb === 'start' || verb === 'restart') this.active.add(unit);
    if (verb === 'stop' || verb === 'disable') for (const own of words) this.active.delete(own);
  }
}

export const toText = (word: CommandArgument): string => (typeof word === 'string' ? word : word.secret);

/** Leaves out the lines that are false. */
export const toLines = (lines): string => lines.flatMap((line) => (line ? `${line}\n` : [])).join('');

const prefix = (word: string, names: Iterable<string>) => [...names].map((name) => `${word} ${name}`);

export function extractWords(script: string, pattern: RegExp): string[] {
  return (pattern.exec(script)?.[1] ?? '').split(' ').map((word) => word.replaceAll("'", ''));
}

/** A machine of the site as lvsctl sees it over SSH. director-host.ts and realserver-host.ts add what runs on it. */

import { planHostChanges } from '../../src/controller/host/operations/host-changes.ts';
import { buildHostContext } from '../../src/controller/judge/plan/plan.ts';
import { buildReadSteps, parseHostFacts } from '../../src/controller/reach/read-hosts.ts';
import { extractWords, SimulatedMachine, toLines, toText } from '../controller/cluster/simulated-machine.ts';
import { Work } from './work.ts';

/** The scripts that print nothing on a plain host without a firewall. */
const SILENT = new Set([
  'ended',
  'traces',
  'agent rules',
  'announcements',
  'owner',
  'routing daemon',
  'sysctl files',
  'routes',
  'reply marks',
  'firewall',
  'firewall support',
  'rivals',
  'execution policy',
  'root programs',
  'command requirements',
  'calls of keepalived',
  'connection sample',
]);

/** The path verification numbers its scripts, so their text must tell what they read. */
const PATH_SCRIPTS = Object.entries({
  'route lookup': /^ip -[46] route get /,
  routing: /^ip -o addr show/,
  'socket visibility': /^echo user/,
  'listening sockets': /^grep -h ' 0A '/,
  'connection sample': /awk -v limit=/,
  firewall: /\bnft\b/,
});

export abstract class Host extends SimulatedMachine {
  readonly cluster;
  readonly sessions = new Set();
  /** The commands of `maintain`. */
  readonly work = new Work(this);
  /** Each lock by its folder, as `{session, holder}`. */
  readonly locks = new Map();
  boots = 0;
  /** The lines of its change log that concern the agent's configuration. */
  readonly #log = [];

  constructor(cluster, name: string) {
    super(name);
    this.cluster = cluster;
  }

  abstract get isUp(): boolean;
  /** The addresses that lvsctl has not added, as `ADDRESS/LENGTH dev DEVICE`. The first network has the router. */
  abstract listOwnAddresses(): string[];

  /** Installs everything but the agent, as the first `apply` has done. */
  provision(wanted, shared) {
    const steps = buildReadSteps(wanted, null).map(({ name, text }) => ({ name, stdout: this.print(name, text) }));
    const facts = parseHostFacts({ wanted }, { steps });
    for (const { name, commands } of planHostChanges(wanted, facts, buildHostContext(facts, shared)).steps)
      for (const command of name === 'agent' ? [] : commands) this.perform(command);
  }

  /** The connections that were not closed before fall silent. */
  losePower() {
    for (const session of this.sessions) session.fallSilent();
    for (const folder of this.locks.keys()) this.#unlock(folder);
    this.boots++;
    this.work.abort();
  }

  /** @returns what the command prints, or `{error}` */
  async run(command, _session) {
    const argv = command.argv?.map(toText) ?? [];
    if (argv[0] === '/bin/sh') return this.work.runScript(argv[2], argv.slice(5));
    const printed = this.perform(command);
    if (this.answersArpForVips) this.cluster.onArpLeak(this);
    return printed;
  }

  async read({ name, text }, session) {
    if (name === 'log') this.#log.push(...(text.match(/\d{4}-\S+Z [^']*: ~ configuration, generation [^']*/g) ?? []));
    if (name === 'lock' || name === 'unlock') return this.#changeLock(text, session);
    return this.print(name.startsWith('path ') ? PATH_SCRIPTS.find(([, is]) => is.test(text))?.[0] : name, text);
  }

  override print(name, script) {
    const printed = this.listLines(name, script);
    const inherited = super.print(name, script);
    if (printed === undefined && inherited === undefined && !SILENT.has(name))
      throw new Error(`${this.name} does not simulate the script "${name}":\n${script}`);
    return (inherited ?? '') + toLines(printed ?? []);
  }

  /** Returns the lines that a script prints beside those of the machine, or undefined. */
  listLines(name, script): (string | false)[] | undefined {
    const addresses = () => this.listAddressLines(this.listOwnAddresses());
    const forwarding = ['net.ipv4.ip_forward', 'net.ipv6.conf.all.forwarding'].map((key) => this.sysctls.get(key));
    const scripts = {
      'recorded sysctls': () => [this.printFiles(this.#listUnreadSysctls(script)).trimEnd()],
      network: () => [
        ...this.listOwnAddresses().map((own) => `up ${own.split(' ').at(-1)}`),
        ...addresses(),
        ...[...script.matchAll(/^route get (\S+)$/gm)].map(([, to]) => this.#lookUp(to)),
      ],
      'answer routes': () =>
        [...script.matchAll(/^echo 'vip (\S+)'; ip route get (\S+)/gm)].map(
          ([, vip, to]) => `vip ${vip}\n${this.#lookUp(to)}`,
        ),
      'route lookup': () => [this.#lookUp(...extractWords(script, /route get (\S+(?: from \S+)?)/))],
      routing: () => [
        ...addresses(),
        ...this.listAddressLines(),
        ...['eth1', 'eth2'].map((own) => forwarding[0] === '1' && `forwards /proc/sys/net/ipv4/conf/${own}/forwarding`),
        forwarding[1] === '1' && 'forwards /proc/sys/net/ipv6/conf/all/forwarding',
      ],
      log: () => [],
      'change log': () => this.#log,
      clock: () => [`boot 0\nup ${this.readClock() / 1_000}`],
    };
    return scripts[name]?.();
  }

  readClock() {
    return this.cluster.clock.wall();
  }

  /** Every sysctl exists, and is 0 until lvsctl sets it. */
  override printFiles(paths) {
    for (const [, path] of paths.join('\n').matchAll(/^\/proc\/sys\/(.*)/gm)) {
      const key = path.replace(/[./]/g, (sign) => (sign === '.' ? '/' : '.'));
      if (!this.sysctls.has(key)) this.sysctls.set(key, '0');
    }
    return super.printFiles(paths);
  }

  #listUnreadSysctls(script) {
    const recorded = this.files.get(extractWords(script, /-e (\S+)/)[0]) ?? '';
    return [...recorded.matchAll(/^#: was (\S+)/gm)].map(([, key]) => `/proc/sys/${key.replaceAll('.', '/')}`);
  }

  /** Answers `ip route get`. */
  #lookUp(to, _from?, source?) {
    const own = [...this.listOwnAddresses(), ...this.addresses];
    if (own.some((address) => address.startsWith(`${to}/`))) return `local ${to} dev lo`;
    const toNetwork = (address) => address.replace(/[\da-f]+(\/.*)?$/, '');
    const onLink = own.find((address) => /\/(24|64) /.test(address) && toNetwork(address) === toNetwork(to));
    if (onLink !== undefined) return `${to} dev ${onLink.split(' ').at(-1)}`;
    const first = own.find((address) => address.includes(':') === to.includes(':'));
    const hasRule = [...this.rules].some((rule) => rule.startsWith(`from ${source} `));
    return first && `${to} via ${hasRule ? this.via : `${toNetwork(first)}254`} dev ${first.split(' ').at(-1)}`;
  }

  /** lock-script.test.ts tests the real scripts. */
  #changeLock(script, session) {
    const [folder] = /\/run\/[\w-]+\.lock/.exec(script);
    const [, token] = /\*'("token":"[^"]+")'\*\) rm/.exec(script) ?? [];
    const [, holder] = /\/holder '([^']+)'/.exec(script) ?? [];
    const lock = this.locks.get(folder);
    if (token ? lock?.holder.includes(token) : lock?.session.shell.state === 'dead') this.#unlock(folder);
    if (holder === undefined) return '';
    if (this.locks.has(folder)) return `held\n${lock.holder}\n`;
    this.locks.set(folder, { session, holder });
    this.files.set(`${folder}/shell`, '1 1\n');
    session.lvsctl.hadLock = true;
    return '';
  }

  #unlock(folder) {
    this.locks.delete(folder);
    this.files.delete(`${folder}/shell`);
  }
}

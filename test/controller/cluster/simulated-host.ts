/**
 * A simulated host. It accepts the same commands as a real host, updates its state accordingly, and prints facts in the
 * same format. This tests complete applies, in any sequence of topologies, without a machine.
 */

import { AGENT_PATHS } from '../../../src/controller/host/desired/agent-units.ts';
import type { DesiredHost } from '../../../src/controller/host/desired/desired-host.ts';
import { toSysctlPath } from '../../../src/controller/host/facts/sysctls.ts';
import type { Command, CommandArgument } from '../../../src/controller/transport/shell/command.ts';
import type { ScriptResult, Step, StepResult } from '../../../src/controller/transport/shell/script-step-types.ts';
import type { Connection } from '../../../src/controller/transport/ssh/connection.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { getVrrpParameters } from '../../../src/model/config/vrrp-compatibility.ts';
import type { AgentState, InstanceState } from '../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../host/facts/agent-state-fixture.ts';

export class SimulatedHost {
  readonly name: string;
  readonly addresses = new Set<string>();
  readonly rules = new Set<string>();
  readonly files = new Map<string, string>();
  readonly modules = new Set<string>();
  readonly active = new Set<string>();
  readonly enabled = new Set<string>();
  readonly releases = new Set(['bb']);
  sysctls = new Map<string, string>();
  current: string | null = null;
  via: string | null = null;
  isTunnelUp = false;
  hasScriptUser = true;
  state: AgentState | null = null;
  /** The host and name of every executed step. All hosts of a cluster share this log. */
  readonly log: string[];
  /** Called after every command to check invariants. */
  readonly check: (host: SimulatedHost) => void;
  /** The name of a step that is made to fail. */
  failing: string | null = null;
  holds: NonNullable<AgentState['holds']> = [];
  /** Called after each systemctl command. */
  onUnit: (verb: string, unit: string) => void = () => {};
  /** Called when the agent receives a configuration. */
  onConfig: (config: Config, self: string) => void = () => {};
  /** Output by step name, for facts that are not simulated. */
  readonly prints = new Map<string, string>();
  /** Simulates another host that uses the VIPs, which has kept the agent in FAULT for `forMs`. */
  foreign: { readonly mac: string; readonly forMs: number } | null = null;
  /** The role that each instance takes when the agent is configured. */
  role: (instance: string) => 'MASTER' | 'BACKUP' = () => 'MASTER';

  constructor(name: string, log: string[] = [], check: (host: SimulatedHost) => void = () => {}) {
    this.name = name;
    this.log = log;
    this.check = check;
    this.sysctls.set('net.ipv4.ip_forward', '0');
    for (const scope of ['all', 'lo']) {
      this.sysctls.set(`net.ipv4.conf.${scope}.arp_ignore`, '0').set(`net.ipv4.conf.${scope}.arp_announce`, '0');
    }
  }

  #answer;

  lose(isLost = true) {
    this.#answer = isLost ? () => Promise.reject(new Error('the connection was lost')) : undefined;
  }

  hang() {
    this.#answer = () => new Promise(() => {});
  }

  connection(): Connection {
    return {
      host: { name: this.name } as Connection['host'],
      runScript: async (steps, options) => this.#answer?.() ?? this.#run(steps, options?.onStep),
      upload: async (path) => {
        this.log.push(`${this.name}: upload ${path}`);
      },
      open: async () => {
        throw new Error('not simulated');
      },
      close: async () => {},
    };
  }

  #run(steps: readonly Step[], onStep?: (result: StepResult, index: number) => void): ScriptResult {
    const results: StepResult[] = [];
    for (const [index, step] of steps.entries()) {
      const failed = step.name === this.failing && 'commands' in step;
      const stdout = failed ? '' : 'commands' in step ? this.#perform(step) : this.#printFact(step.name, step.text);
      const result = {
        name: step.name,
        exitCode: failed ? 1 : 0,
        failedCommand: failed ? 0 : null,
        stdout,
        stderr: failed ? 'no such thing\n' : '',
        truncated: false,
      };
      results.push(result);
      onStep?.(result, index);
      if (failed) return { steps: results, failed: result };
    }
    return { steps: results, failed: null };
  }

  #perform({ name, commands }: { readonly name: string; readonly commands: readonly Command[] }): string {
    const isConfirmation = JSON.stringify(commands).includes('POST /v1/trial/confirm');
    this.log.push(`${this.name}: ${isConfirmation ? 'confirmation' : name}`);
    let printed = '';
    for (const command of commands) {
      printed += this.#do(command);
      this.check(this);
    }
    return printed;
  }

  #do(command: Command): string {
    if (command.kind === 'write') {
      this.files.set(command.path, text(command.content));
      if (command.path.endsWith('config.json')) this.#pending = text(command.content);
    } else if (command.kind === 'remove') this.files.delete(command.path);
    else if (command.kind === 'link') {
      if (command.path.endsWith('/current')) this.current = command.target.split('/').at(-1) ?? null;
    } else return this.#program(command.argv.map(text), command.stdin === undefined ? '' : text(command.stdin));
    return '';
  }

  get #keyFile(): string {
    return this.files.get('/var/lib/lvs-agent/exchange.key') ?? '';
  }

  #pending = '';

  #program(argv: readonly string[], input: string): string {
    if (argv[0] === 'ip') this.#ip(argv.join(' '));
    else if (argv[0] === 'cp') this.files.set(argv[2] ?? '', this.files.get(argv[1] ?? '') ?? '');
    else if (argv[0] === 'modprobe') for (const name of argv.slice(2)) this.modules.add(name);
    else if (argv[0] === 'sysctl') for (const pair of argv.slice(3)) this.sysctls.set(...split(pair));
    else if (argv[0] === 'systemctl') this.#systemctl(argv);
    else if (argv[0]?.endsWith('/stdio')) return this.#handleRequest(input);
    else this.#runFileCommand(argv);
    return '';
  }

  #runFileCommand([program = '', ...rest]: readonly string[]): void {
    if (program === 'sh' && rest.includes(AGENT_PATHS.confirmedConfig)) this.#keepConfirmed();
    if (program === 'mv') this.releases.add(rest.at(-1)?.split('/').at(-1) ?? '');
    if (program === 'rm') this.#removePaths(rest.slice(1));
    if (program === 'userdel' || program === 'useradd') this.hasScriptUser = program === 'useradd';
  }

  #removePaths(paths: readonly string[]): void {
    for (const file of this.files.keys()) if (paths.some((path) => file.startsWith(path))) this.files.delete(file);
    if (!paths.includes('/opt/lvs-agent')) return;
    this.releases.clear();
    this.current = null;
  }

  #ip(line: string): void {
    const [, action = '', what = ''] = /^ip (\S+ \S+) (.*)$/.exec(line) ?? [];
    const actions: Readonly<Record<string, () => unknown>> = {
      'addr add': () => this.addresses.add(what.replace(' scope host', '')),
      'addr del': () => this.addresses.delete(what),
      'rule add': () => this.rules.add(what),
      'rule del': () => this.rules.delete(what),
      'route replace': () => (this.via = what.split(' ')[2] ?? null),
      'route flush': () => (this.via = null),
      'link set': () => (this.isTunnelUp = what === 'tunl0 up'),
    };
    actions[action]?.();
  }

  #systemctl(argv: readonly string[]): void {
    const unit = argv.at(-1) ?? '';
    if (argv[1] === 'enable') this.enabled.add(unit);
    if (argv[1] === 'disable') {
      this.enabled.delete(unit);
      this.active.delete(unit);
    }
    if (argv[1] === 'start' || argv[1] === 'restart') this.active.add(unit);
    if (argv[1] === 'stop') {
      for (const item of argv.slice(2)) this.active.delete(item);
      if (unit !== 'lvs-routes.service') this.state = null;
    }
    if (unit === 'lvs-agent.service' && this.active.has(unit)) {
      this.active.add('lvs-vrrp.service');
      this.#configure(this.#pending);
    }
    if (unit === 'lvs-agent.service' && !this.active.has(unit)) this.state = null;
    this.onUnit(argv[1] ?? '', unit);
  }

  #handleRequest(request: string): string {
    const [head = '', body = ''] = request.split('\r\n\r\n');
    if (head.startsWith('PUT')) {
      const { generation } = JSON.parse(body);
      const before = this.state?.config.generation ?? 0;
      if (generation < before && !head.startsWith('PUT /v1/config/restore'))
        return `HTTP/1.1 409 Conflict\r\n\r\n{"error":"${generation} is older than ${before}"}`;
      if (head.startsWith('PUT /v1/config/trial')) this.#keepConfirmed();
      else this.files.delete(AGENT_PATHS.confirmedConfig);
      this.#configure(body);
    } else if (head.startsWith('POST /v1/trial/confirm')) {
      if (JSON.parse(body).hash !== this.state?.config.hash) return 'HTTP/1.1 409 Conflict\r\n\r\n{"error":"no trial"}';
      this.files.delete(AGENT_PATHS.confirmedConfig);
      this.state = { ...this.state, trial: undefined };
    } else if (head.startsWith('POST /v1/trial/undo')) this.undoTrial('requested', JSON.parse(body).reason);
    else this.#handlePost(head.split(' ')[1] ?? '', JSON.parse(body));
    return 'HTTP/1.1 200 OK\r\n\r\n{}';
  }

  #keepConfirmed() {
    const { config, confirmedConfig } = AGENT_PATHS;
    if (this.files.has(config) && !this.files.has(confirmedConfig))
      this.files.set(confirmedConfig, this.files.get(config));
  }

  undoTrial(cause, reason) {
    if (this.state?.trial === undefined) return;
    const [{ config, trial }, confirmed] = [this.state, this.files.get(AGENT_PATHS.confirmedConfig)];
    this.files.delete(AGENT_PATHS.confirmedConfig);
    this.#configure(confirmed);
    this.state.undoneTrial = {
      ...config,
      restored: trial.confirmed,
      at: this.log.push(`${this.name}: undo`),
      cause,
      reason,
    };
  }

  #handlePost(path: string, { instance, owner, reason }: { instance: string; owner: string; reason: string }): void {
    if (path === '/v1/yield') this.onYield(instance);
    if (path === '/v1/hold') this.holds.push({ instance, owner, reason, since: 1, until: 600_001 });
    if (path === '/v1/release') this.holds = this.holds.filter((hold) => hold.owner !== owner);
    this.log.push(`${this.name}: ${path} ${instance ?? owner}`);
    if (this.state !== null) this.state = { ...this.state, holds: this.holds };
  }

  onYield: (instance: string) => void = () => {};

  #configure(text: string): void {
    const { generation, hash, config, self } = JSON.parse(text);
    this.files.set('/var/lib/lvs-agent/config.json', text);
    const instances = (config as Config).instances.flatMap((instance) => {
      const { name, vrid, version, vips, speakers } = instance;
      const speaker = speakers.find(({ director }) => director === self);
      if (speaker === undefined) return [];
      const addresses = vips.map(({ address }) => address);
      const router = {
        name,
        vrid,
        version,
        interface: speaker.interface,
        vips: addresses,
        speech: getVrrpParameters(instance),
      };
      return [instanceState({ ...router, state: this.role(name), master: '192.0.2.1', ...this.#fault(router) })];
    });
    this.holds = [...this.holds, ...JSON.parse(this.files.get('/var/lib/lvs-agent/holds.json') ?? '[]')];
    this.files.delete('/var/lib/lvs-agent/holds.json');
    const confirmed = JSON.parse(this.files.get(AGENT_PATHS.confirmedConfig) ?? 'null');
    this.state = agentState({
      ...(confirmed && {
        trial: { confirmed: { generation: confirmed.generation, hash: confirmed.hash }, since: 1, until: 2 },
      }),
      director: self,
      holds: this.holds,
      release: this.current ?? '',
      config: { hash, generation, error: null },
      vrrp: { ...agentState().vrrp, instances },
    });
    this.onConfig(config, self);
  }

  #fault(router: { readonly interface: string; readonly vips: readonly string[] }): Partial<InstanceState> {
    if (this.foreign === null) return {};
    const { mac, forMs } = this.foreign;
    const owners = router.vips.map((address) => ({ address, interface: router.interface, mac }));
    return { state: 'FAULT', cause: `${router.vips[0]} is in use by ${mac}`, since: agentState().at - forMs, owners };
  }

  #printFact(name: string, script: string): string {
    const printers: Readonly<Record<string, () => string>> = {
      system: () => 'kernel 6.1\narch x64\nsystemd\nlibstdcxx\nglibc 2.36\n',
      modules: () =>
        extractWords(script, /for m in (.*); do/)
          .map((item) => `${item} ${this.modules.has(item) ? 'loaded' : 'available'}\n`)
          .join(''),
      texts: () =>
        [
          ...[...this.sysctls]
            .map(([key, value]) => [toSysctlPath(key), `${value}\n`] as const)
            .filter(([path]) => extractWords(script, /head (.*) 2>/).includes(path)),
          ...this.files,
          [
            '/etc/passwd',
            `root:x:0:0:root:/root:/bin/sh\n${this.hasScriptUser ? 'lvs-script:x:999:999::/nonexistent:/usr/sbin/nologin\n' : ''}`,
          ],
        ]
          .map(([path, content]) => `==> ${path} <==\n${content}`)
          .join('\n'),
      network: () => this.#network(),
      units: () =>
        [
          ...[...this.active].map((unit) => `active ${unit}\n`),
          ...[...this.enabled].map((unit) => `enabled ${unit}\n`),
        ].join(''),
      configuration: () => this.prints.get(name) ?? this.files.get('/var/lib/lvs-agent/config.json') ?? '',
      'exchange key': () => this.#keyFile,
      agent: () =>
        [...this.releases].map((item) => `release ${item} 22 b0\n`).join('') +
        (this.current ? `current ${this.current}\ncommand\n` : '') +
        (this.#keyFile === '' ? '' : `key ${this.#keyFile.split('\n')[0]}\n`) +
        (this.state ? `answer\nHTTP/1.1 200 OK\r\n\r\n${JSON.stringify(this.state)}` : ''),
    };
    return printers[name]?.() ?? this.prints.get(name) ?? '';
  }

  #network(): string {
    const addresses = [...this.addresses].map((item) =>
      item.replace(/(\S+) dev (\S+)/, '1: $2    inet $1 scope host $2'),
    );
    const rules = [...this.rules].map((item) => item.replace(/(.*) priority (\d+)/, '$2:\t$1'));
    return [
      ...(this.isTunnelUp ? ['up tunl0'] : []),
      ...addresses,
      ...rules,
      ...(this.via ? [`default via ${this.via} dev eth2`] : []),
    ]
      .map((item) => `${item}\n`)
      .join('');
  }
}

/** Builds the target for a simulated host. */
export function createTarget(host: SimulatedHost, wanted: DesiredHost) {
  return { wanted, connection: host.connection().host };
}

function text(word: CommandArgument): string {
  return typeof word === 'string' ? word : word.secret;
}

function split(pair: string): [string, string] {
  const cut = pair.indexOf('=');
  return [pair.slice(0, cut), pair.slice(cut + 1)];
}

function extractWords(script: string, pattern: RegExp): string[] {
  return (pattern.exec(script)?.[1] ?? '').split(' ').map((word) => word.replaceAll("'", ''));
}

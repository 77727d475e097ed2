/** A simulated machine with a scripted agent, for tests that need states which a real agent seldom has. */

import { AGENT_PATHS } from '../../../src/controller/host/desired/agent-units.ts';
import type { DesiredHost } from '../../../src/controller/host/desired/desired-host.ts';
import type { Command } from '../../../src/controller/transport/shell/command.ts';
import type { ScriptResult, Step, StepResult } from '../../../src/controller/transport/shell/script-step-types.ts';
import type { Connection } from '../../../src/controller/transport/ssh/connection.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { getVrrpParameters } from '../../../src/model/config/vrrp-compatibility.ts';
import type { AgentState, InstanceState } from '../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../host/facts/agent-state-fixture.ts';
import { SimulatedMachine } from './simulated-machine.ts';

export class SimulatedHost extends SimulatedMachine {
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
  /** The number of further reads that the agent does not answer in time. */
  lateAnswers = 0;
  /** Output by step name, for facts that are not simulated. */
  readonly prints = new Map<string, string>();
  /** Simulates another host that uses the VIPs, which has kept the agent in FAULT for `forMs`. */
  foreign: { readonly mac: string; readonly forMs: number } | null = null;
  /** The role that each instance takes when the agent is configured. */
  role: (instance: string) => 'MASTER' | 'BACKUP' = () => 'MASTER';

  constructor(name: string, log: string[] = [], check: (host: SimulatedHost) => void = () => {}) {
    super(name);
    this.log = log;
    this.check = check;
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
      const stdout = failed ? '' : 'commands' in step ? this.#perform(step) : this.print(step.name, step.text);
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
      printed += this.perform(command);
      this.check(this);
    }
    return printed;
  }

  override runProgram(argv: readonly string[], input: string): string {
    if (argv[0]?.endsWith('/stdio')) return this.#handleRequest(input);
    if (argv[0] === 'sh' && argv.includes(AGENT_PATHS.confirmedConfig)) this.#keepConfirmed();
    super.runProgram(argv, input);
    if (argv[0] === 'systemctl') this.#followUnit(argv[1] ?? '', argv.at(-1) ?? '');
    return '';
  }

  #followUnit(verb: string, unit: string): void {
    if (verb === 'stop' && unit !== 'lvs-routes.service') this.state = null;
    if (unit === 'lvs-agent.service' && this.active.has(unit)) {
      this.active.add('lvs-vrrp.service');
      this.#configure(this.files.get(AGENT_PATHS.config) ?? '');
    }
    if (unit === 'lvs-agent.service' && !this.active.has(unit)) this.state = null;
    this.onUnit(verb, unit);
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

  override print(name: string, script: string): string {
    if (name === 'configuration') return this.prints.get(name) ?? this.files.get(AGENT_PATHS.config) ?? '';
    if (name === 'agent' && this.lateAnswers-- > 0) return `${super.print(name, script)}answer\n\nlate 3\n`;
    const answer = name === 'agent' && this.state ? `answer\nHTTP/1.1 200 OK\r\n\r\n${JSON.stringify(this.state)}` : '';
    return (super.print(name, script) ?? this.prints.get(name) ?? '') + answer;
  }
}

/** Builds the target for a simulated host. */
export function createTarget(host: SimulatedHost, wanted: DesiredHost) {
  return { wanted, connection: host.connection().host };
}

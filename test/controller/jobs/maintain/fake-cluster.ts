/** Two in-memory directors that store drains and check realservers. The clock is virtual. */

import { selectMaintenanceHosts } from '../../../../src/controller/jobs/maintain/batches.ts';
import type { DirectorConnections } from '../../../../src/controller/jobs/maintain/director-connections.ts';
import type { MaintenanceOptions } from '../../../../src/controller/jobs/maintain/maintenance-options.ts';
import type { MaintenanceWork, WorkResult } from '../../../../src/controller/jobs/maintain/maintenance-task.ts';
import type { MaintenanceVerifier } from '../../../../src/controller/jobs/maintain/maintenance-verifier.ts';
import { maintain } from '../../../../src/controller/jobs/maintain/rolling-maintenance.ts';
import type { DirectorAgent } from '../../../../src/controller/reach/director-agent.ts';
import type { PollClock } from '../../../../src/controller/reach/poll-clock.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import type { Finding } from '../../../../src/model/finding.ts';
import type { AgentState, OverrideState } from '../../../../src/model/status/agent-state.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { buildDrainState } from '../../steps/drain/drain-state.ts';

/** The realservers web1, web2 and so on in one service, with the checks of the example `dr`. */
function createConfig(count: number) {
  const config = loadExampleTopology('dr');
  const repeat = ([first]) =>
    Array.from({ length: count }, (_, index) => ({ ...first, name: `web${index + 1}`, weight: 1 }));
  const services = config.services.map((service) => ({ ...service, realservers: repeat(service.realservers) }));
  return { ...config, realservers: repeat(config.realservers), services };
}

export const START = 1_800_000_000_000;

type DrainRequestBody = Pick<OverrideState, 'owner' | 'reason' | 'until'> & {
  readonly realservers: readonly string[];
  readonly services: readonly (string | null)[] | null;
};

export class FakeMaintenanceCluster {
  nowMs = 0;
  readonly log: string[] = [];
  overrides: OverrideState[] = [];
  /** Number of active connections, by realserver. */
  readonly connections = new Map<string, number>();
  /** The check error of each unhealthy realserver. */
  readonly unhealthy = new Map<string, string>();
  /** The healthy realservers that have weight 0. */
  readonly withoutWeight = new Set<string>();
  /** The directors that do not get the drains of lb1. */
  readonly withoutDrains = new Set<string>();
  readonly unresponsive = new Set<string>();
  /** The failures that the verification finds, by host. The key `cluster` is for the verification at the end. */
  readonly faults = new Map<string, string>();
  master = 'lb1';
  /** The directors on which a tracked script with a weight is down. */
  readonly withoutProxy = new Set<string>();
  /** The resyncs that lb2 reports once it is MASTER. */
  successorResyncs: AgentState['resync'] = undefined;
  /** The resyncs that a BACKUP reports. */
  backupResyncs: AgentState['resync'] = undefined;
  /** Called before each request to an agent, and may throw. */
  onRequest: (director: string, path: string) => void = () => {};
  onPause: () => void = () => {};
  /** The result of the work by host. The default is success. */
  readonly ends = new Map<string, WorkResult>();
  /** When an earlier run finished the work, by host. */
  readonly finished = new Map<string, number>();
  onWork: (host: string) => unknown = () => {};
  isStopping = false;
  readonly broken = new AbortController();

  /** The realserver that has the role, if the service has a role check. */
  primary: string | null = null;
  /** The fields that replace those of a realserver's check on a director. */
  amendCheck: (director: string, realserver: string) => object = () => ({});
  /** New connections per second on each realserver in service. */
  rate = 1;
  /** When the slow start of each realserver ends. */
  readonly rising = new Map<string, number>();
  /** The hosts on which an earlier run began the undo. */
  readonly undoing = new Set<string>();
  onUndo: (host: string) => WorkResult | undefined = () => undefined;
  /** The number of readings of all directors. */
  readings = 0;
  readonly config: Config;
  private readonly timers = new Set<{ atMs: number; wake: () => void }>();

  constructor(realservers = 2) {
    this.config = createConfig(realservers);
  }

  /** Once everything waits, the clock jumps to the end of the first pause. */
  readonly time: PollClock = {
    now: () => this.nowMs,
    pause: (ms, signal) =>
      new Promise((wake) => {
        const timer = { atMs: this.nowMs + ms, wake };
        this.timers.add(timer);
        signal?.addEventListener('abort', () => this.timers.delete(timer) && wake(), { once: true });
        setImmediate(() => {
          const [next] = [...this.timers].sort((a, b) => a.atMs - b.atMs);
          if (next === undefined) return;
          this.timers.delete(next);
          this.nowMs = Math.max(this.nowMs, next.atMs);
          this.onPause();
          next.wake();
        });
      }),
  };

  async maintain(names: readonly string[], more: Partial<MaintenanceOptions> = {}) {
    return await maintain({
      config: this.config,
      hosts: selectMaintenanceHosts(this.config, names, null),
      connections: this.crew,
      work: this.work,
      undo: null,
      onlyIf: null,
      gate: null,
      minHealthyMs: 0,
      verifier: this.verifier,
      owner: 'ann@ops',
      serial: [{ count: 1 }],
      maxFail: 0,
      timeoutMs: null,
      drainTimeoutMs: null,
      onDrainTimeout: null,
      openRealserver: () => Promise.reject(new Error('no route to host')),
      time: this.time,
      reporter: {
        warn: (text) => this.log.push(`warning: ${text}`),
        doing: () => {},
        done: () => {},
        line: (text) => this.log.push(text),
        onOutput: () => {},
      },
      stopping: () => this.isStopping,
      signal: this.broken.signal,
      ...more,
    });
  }

  drainedBy(owner: string, realserver: string, reason: string, service: string | null = null): void {
    this.overrides.push({ realserver, service, weight: 0, owner, reason, since: START, until: null });
  }

  private readonly crew: DirectorConnections = {
    views: async () => {
      this.readings++;
      return ['lb1', 'lb2'].map((director) => ({
        director,
        state: this.unresponsive.has(director) ? null : this.getState(director),
        silence: this.unresponsive.has(director) ? 'no answer' : null,
      }));
    },
    agents: () => new Map(['lb1', 'lb2'].map((name) => [name, this.createAgent(name)])),
  };

  private findFaults(key: string): Finding[] {
    const message = this.faults.get(key);
    const subject = { director: null, instance: null, service: null, realserver: null };
    return message === undefined
      ? []
      : [{ ...subject, code: 'path.probe_failed', severity: 'failure', message, hints: [] }];
  }

  readonly verifier: MaintenanceVerifier = {
    listFindings: async () => [...this.faults.keys()].flatMap((key) => this.findFaults(key)),
    verifyRealserver: async ({ realserver }) => this.findFaults(realserver),
    verifyDirector: async (director) => this.findFaults(director),
    verifyCluster: async () => ({ passed: !this.faults.has('cluster'), findings: this.findFaults('cluster') }),
  };

  private readonly work: MaintenanceWork = {
    what: 'reboot',
    finished: async () => this.finished,
    perform: async (hosts) => {
      this.log.push(`work on ${hosts.join(' and ')} while ${this.out().join(' and ') || 'nobody'} is out`);
      for (const host of hosts) await this.onWork(host);
      return new Map(hosts.map((host) => [host, this.ends.get(host) ?? { outcome: 'done', note: null }]));
    },
    forget: async (hosts) => {
      this.log.push(`forget ${hosts.join(' and ')}`);
    },
  };

  readonly undo: MaintenanceWork = {
    what: 'undo: go back',
    finished: async () => new Map(),
    begun: async () => [...this.undoing],
    perform: async (hosts) => {
      this.log.push(`undo on ${hosts.join(' and ')} while ${this.out().join(' and ') || 'nobody'} is out`);
      return new Map(hosts.map((host) => [host, this.onUndo(host) ?? { outcome: 'done', note: null }]));
    },
    forget: async (hosts) => hosts.forEach((host) => void this.undoing.delete(host)),
  };

  out(): string[] {
    const drains = this.overrides.filter(
      ({ weight, until }) => weight === 0 && (until ?? Infinity) > START + this.nowMs,
    );
    return [...new Set(drains.map(({ realserver }) => realserver))];
  }

  private getState(director: string): AgentState {
    const names = this.config.realservers.map(({ name }) => name);
    const out = [...this.out(), ...this.withoutWeight];
    const table = Object.fromEntries(
      names.map((name) => {
        const isOut = out.includes(name) || this.unhealthy.has(name) || (this.primary ?? name) !== name;
        const connections = director === this.master ? Math.floor((this.rate * this.nowMs) / 1000) : 0;
        return [name, { weight: isOut ? 0 : 1, active: this.connections.get(name) ?? 0, connections }];
      }),
    );
    const state = director === this.master ? 'MASTER' : 'BACKUP';
    const checks = names.map((realserver) => {
      const lastError = this.unhealthy.get(realserver) ?? null;
      const verdict = lastError === null ? ('up' as const) : ('down' as const);
      return {
        service: 'http',
        realserver,
        check: `http ${realserver}`,
        verdict,
        since: START - 1,
        lastError,
        latencyMs: 1,
        ...(this.primary !== null && { role: true, verdict: this.primary === realserver ? 'up' : 'no-role' }),
        ...this.amendCheck(director, realserver),
      };
    });
    const rising = [...this.rising].map(([realserver, ms]) => ({ realserver, weight: 1, until: START + ms }));
    const isDown = this.withoutProxy.has(director);
    const trackers = [
      { kind: 'script', name: 'proxy', weight: -20, state: isDown ? 'down' : 'up', isDown, error: null },
    ];
    return buildDrainState(
      director,
      { http: table },
      {
        at: START + this.nowMs,
        vrrp: {
          ...agentState().vrrp,
          instances: [instanceState({ state, master: state === 'BACKUP' ? '10.77.1.1' : null, trackers })],
        },
        checks,
        policies: [{ name: 'http', quorum: { state: 'up' }, rising }],
        resync: director === 'lb2' && state === 'MASTER' ? this.successorResyncs : this.backupResyncs,
        overrides: this.withoutDrains.has(director) ? [] : this.overrides,
      },
    );
  }

  private createAgent(name: string): DirectorAgent {
    return {
      name,
      state: async () => {
        this.onRequest(name, '/v1/state');
        return this.getState(name);
      },
      post: async (path, body) => {
        this.onRequest(name, path);
        if (path === '/v1/yield') this.master = name === 'lb1' ? 'lb2' : 'lb1';
        if (/drain$|weight$/.test(path) && name === 'lb1') this.handleDrainRequest(path, body as DrainRequestBody);
      },
      entries: async () => ({ items: [], isWhole: false }),
      established: async () => ({ connections: new Map(), isWhole: true }),
    };
  }

  private handleDrainRequest(path: string, { realservers, services, ...rest }: DrainRequestBody): void {
    const matches = (item: OverrideState) =>
      realservers.includes(item.realserver) &&
      (services?.includes(item.service) ?? (path === '/v1/undrain' || item.service === null));
    this.overrides = this.overrides.filter((override) => !matches(override));
    if (path === '/v1/undrain') return;
    const subjects = realservers.flatMap((realserver) =>
      (services ?? [null]).map((service) => ({ realserver, service })),
    );
    this.overrides.push(
      ...subjects.map((subject) => ({ ...subject, weight: 0, until: null, since: START + this.nowMs, ...rest })),
    );
  }
}

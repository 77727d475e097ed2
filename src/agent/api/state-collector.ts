/** What `GET /v1/state` is put together from: a reading of every part at one moment. */

import type { AgentState } from '../../model/status/agent-state.ts';
import type { Parts } from '../components.ts';
import type { Clock } from '../kernel/clock.ts';
import { WallOffset } from '../runtime/wall-clock-offset.ts';
import { CheckReport } from './check-report.ts';
import { leavingIn, TableReport } from './ipvs-table-report.ts';
import { agentStateOf } from './state-report.ts';
import { vrrpAlarms } from './vrrp-requests.ts';

export interface Release {
  readonly hash: string;
  readonly version: string;
}

export class StateReading {
  readonly #parts: Parts;
  readonly #clock: Clock;
  readonly #release: Release;
  readonly #startedAt: number;
  readonly #wallOffset: WallOffset;
  readonly #table = new TableReport();
  readonly #checks = new CheckReport();

  constructor(parts: Parts, { clock, release }: { readonly clock: Clock; readonly release: Release }) {
    this.#parts = parts;
    this.#clock = clock;
    this.#release = release;
    this.#startedAt = clock.wall();
    this.#wallOffset = new WallOffset(clock);
  }

  now(): AgentState {
    const { inForce, balancing, drains, standby, handOvers, link, trackers } = this.#parts;
    const wallOf = this.#wallOffset.reading();
    const { view, compared, prober, policies } = balancing;
    const { exchange } = standby;
    const config = inForce.stored?.config ?? null;
    const standing = (key: string) => prober.standing(key);
    return agentStateOf({
      config,
      self: inForce.stored?.self ?? '',
      table: { leaving: leavingIn(config, view), errors: view.errors },
      services: this.#table.services(config, compared, view),
      checks: this.#checks.checks({ plan: prober.plan, standing, nowMs: this.#clock.now(), wallOf }),
      policies: policies.states(wallOf),
      waiting: balancing.waiting,
      sync: balancing.sync,
      overrides: drains.all,
      holds: standby.holds,
      relays: handOvers.state,
      lent: this.#parts.lent.all,
      exchange: { key: exchange.key(), peers: exchange.peers(wallOf) },
      vrrp: { alive: link.isAlive, report: link.report },
      problemOf: (kind, name) => trackers.problemOf(kind, name),
      alarms: [...this.#alarms(), ...view.errors, ...this.#parts.balancing.unasked, ...this.#parts.notices.problems],
      rest: this.#rest(),
    });
  }

  #alarms(): string[] {
    const { inForce, standby, protections, yielding, link } = this.#parts;
    return [
      ...vrrpAlarms(link, inForce.stored),
      ...standby.exchange.alarms(),
      ...protections.alarms(),
      ...yielding.left.map(({ instance, reason }) => `${instance} waits for ${reason}`),
    ];
  }

  #rest(): Pick<AgentState, 'at' | 'release' | 'version' | 'startedAt' | 'config'> {
    const { stored, error } = this.#parts.inForce;
    const { hash, version } = this.#release;
    const config = { hash: stored?.hash ?? '', generation: stored?.generation ?? 0, error };
    return { at: this.#clock.wall(), release: hash, version, startedAt: this.#startedAt, config };
  }
}

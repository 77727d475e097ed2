/** What each service as a whole makes of its verdicts, from one look to the next. The rules are pure, in src/agent/checks/health. */

import type { Config } from '../../model/config/config.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import type { PolicyState } from '../../model/status/agent-state.ts';
import { policyStateOf } from '../api/policy-report.ts';
import type { Policy } from '../ipvs/table/desired-table.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';
import { failOpenRules } from './health/fail-open.ts';
import type { Quorum } from './health/quorum.ts';
import { type Vision, visionOf } from './health/reachability.ts';
import { type ServiceNews, serviceNews } from './health/service-events.ts';
import {
  afterLook,
  isHeld,
  type Member,
  type ServiceRules,
  type ServiceStanding,
  startingStanding,
} from './health/service-health.ts';
import { adoptedStanding, resumed, weightsIn, weightsSetByChecks } from './initial-service-state.ts';
import { Members, type MembersOptions, type Sight } from './service-members.ts';

export interface PoliciesOptions extends MembersOptions {
  /** What people and commands were told of a quorum last, also by a former process. */
  readonly toldQuorum: (service: string) => Quorum;
  readonly onNews: (news: ServiceNews) => void;
  /** After a look at a service of which something has changed. */
  readonly onLook: (service: ServiceConfig, members: readonly Member[], standing: ServiceStanding) => void;
}

interface Held {
  readonly service: ServiceConfig;
  readonly rules: ServiceRules;
  standing: ServiceStanding;
  /** Weights that a slow start of a former process may have lowered; it would be over by then. */
  readonly found: { readonly weights: Map<string, number>; readonly untilMs: number };
  /** What the standing was made of; null: nothing yet. */
  sight: Sight | null;
  /** What was told of it last, and on what that rests. */
  told: { readonly on: readonly unknown[]; readonly state: PolicyState } | null;
}

export class Policies {
  readonly #options: PoliciesOptions;
  readonly #members: Members;
  #services = new Map<string, Held>();

  constructor(options: PoliciesOptions) {
    this.#options = options;
    this.#members = new Members(options);
  }

  /** Services that stay go on as they were; one that is new here starts from what the kernel has of it. */
  configure(config: Config | null, kernel: readonly ServiceEntry[]): void {
    const before = this.#services;
    const nowMs = this.#options.clock.now();
    const weights = weightsIn(kernel);
    this.#services = new Map(
      (config?.services ?? []).map((service) => {
        const known = before.get(service.name)?.standing;
        const told = this.#options.toldQuorum(service.name);
        const standing = known ?? startingStanding(nowMs, adoptedStanding(service, weights, nowMs, told));
        const found = {
          weights: known ? new Map<string, number>() : weightsSetByChecks(service, weights),
          untilMs: nowMs + service.slowStartMs,
        };
        return [service.name, { service, rules: rulesOf(service), standing, found, sight: null, told: null }];
      }),
    );
  }

  look(): void {
    const { clock, onNews, onLook } = this.#options;
    const nowMs = clock.now();
    this.#members.hear();
    for (const held of this.#services.values()) {
      const { service, rules, found } = held;
      const sight = this.#members.sightOf(service);
      // Only fail-open ends by the mere passing of time.
      if (sight === held.sight && held.standing.failOpen.open === null) continue;
      held.sight = sight;
      const before =
        nowMs < found.untilMs ? resumed(held.standing, service, found.weights, sight.members, nowMs) : held.standing;
      held.standing = afterLook(before, rules, sight.members, sight.sorry, nowMs);
      for (const news of serviceNews(service, rules, before, held.standing)) onNews(news);
      onLook(service, sight.members, held.standing);
    }
  }

  /** Another object whenever something is known of it that its realservers' weights follow from. */
  standingOf(name: string): ServiceStanding | undefined {
    return this.#services.get(name)?.standing;
  }

  /** @param nowMs - on the agent's clock */
  policyOf(name: string, nowMs: number): Policy {
    const standing = this.standingOf(name);
    return {
      isHeld: (realserver) => standing !== undefined && isHeld(standing, realserver),
      servedMs: (realserver) => nowMs - (standing?.servingSince.get(realserver) ?? nowMs),
      sorryServes: standing?.sorryServes ?? false,
    };
  }

  /**
   * What has not changed stays the same object: the state stream looks for that.
   * @param wallOf - epoch ms of a time on the agent's monotonic clock
   */
  states(wallOf: (monotonicMs: number) => number): PolicyState[] {
    const nowMs = this.#options.clock.now();
    const offset = wallOf(0);
    return [...this.#services.values()].map((held) => {
      const { service, standing, told } = held;
      const sorry = this.#members.sorryOf(service);
      const on = [standing, sorry, offset];
      // Only a slow start ends by the mere passing of time.
      if (told?.state.rising.length === 0 && on.every((one, place) => one === told.on[place])) return told.state;
      const state = policyStateOf(service, standing, sorry, nowMs, wallOf);
      held.told = { on, state };
      return state;
    });
  }

  /** The probes that judge a realserver, or the sorry server, in a service. */
  probesOf(service: string, realserver: string): readonly string[] {
    return this.#members.probesOf(service, realserver);
  }

  /** How well each service is seen from here. */
  visions(): ReadonlyMap<string, Vision> {
    const nowMs = this.#options.clock.now();
    return new Map(
      [...this.#services].map(([name, { standing, rules, sight }]) => [
        name,
        sight === null ? 'poor' : visionOf(standing, rules, sight.wanted, nowMs),
      ]),
    );
  }

  /** Whether too little is left of a service to be hard on one that flaps. */
  isDesperate(service: string): boolean {
    return this.#services.get(service)?.standing.quorum === 'down';
  }
}

function rulesOf(service: ServiceConfig): ServiceRules {
  return {
    quorum: service.quorum,
    failOpen: failOpenRules(service),
    startsUp: service.start === 'up',
    hasSorry: service.sorry !== null,
  };
}

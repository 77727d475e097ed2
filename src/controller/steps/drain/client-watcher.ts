/** Collects the sockets and connection entries of draining realservers, and counts their clients at each poll. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections } from '../../../model/status/drain.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import type { PollClock } from '../../reach/poll-clock.ts';
import type { DrainTarget } from './drain-plan.ts';
import {
  addRunningServices,
  applyRealserverFacts,
  listServiceRules,
  planDrainRule,
  type ServiceRule,
  usesSockets,
} from './drain-rule.ts';
import { EntryHistory } from './entry-history.ts';
import type { ClientCount, EntryTables, Evidence } from './evidence.ts';
import type { OpenRealserver, RealserverSockets } from './realserver-sockets.ts';
import { countClients, needsEntries } from './remaining-clients.ts';

export interface ClientWatcherOptions {
  readonly config: Config;
  readonly directors: ReadonlyMap<string, DirectorAgent>;
  readonly openRealserver: OpenRealserver;
  /** How long an entry may be silent and still count. */
  readonly silenceMs: number;
  /** When the drain times out, by `time`. */
  readonly deadlineMs: number;
  readonly time: PollClock;
}

export interface RemainingClients extends ClientCount {
  readonly rules: readonly ServiceRule[];
  /**
   * Whether no client is left. It takes two readings without a client, because a handshake may still be under way, and
   * because the kernel can skip a line while the table changes.
   */
  readonly isEmpty: boolean;
}

/** A director spends at most one part in this many of its time on listing its entries. */
const READ_INTERVAL_FACTOR = 10;
const NO_SOCKETS = { items: [], isWhole: true };
const UNREADABLE = { items: [], isWhole: false };

export class ClientWatcher {
  readonly #options: ClientWatcherOptions;
  /** The login to each realserver, or why there is none. A failed login is not repeated. */
  readonly #logins = new Map<string, RealserverSockets | string>();
  readonly #histories = new Map<string, EntryHistory>();
  /** The realservers that had no client at the last poll. */
  #seemEmpty: ReadonlySet<string> = new Set();
  #tables: EntryTables = new Map();
  #nextReadMs = 0;

  constructor(options: ClientWatcherOptions) {
    this.#options = options;
  }

  /** Returns one count for each target, in the same order. */
  async count(targets: readonly DrainTarget[], states: readonly AgentState[]): Promise<RemainingClients[]> {
    const collected = await Promise.all(
      targets.map((target) => this.#collect(addRunningServices(target, states), states)),
    );
    const isConfirming = ({ target }: Evidence): boolean => this.#seemEmpty.has(target.realserver);
    const waiting = collected.filter(needsEntries);
    if (waiting.length > 0 && (waiting.some(isConfirming) || this.#options.time.now() >= this.#nextReadMs))
      await this.#readTables(collected, states);
    const { silenceMs, deadlineMs, time } = this.#options;
    const limits = { silenceMs, leftMs: deadlineMs - time.now() };
    const counts = collected.map((evidence): RemainingClients => {
      const count = countClients(evidence, this.#tables, limits);
      const usesOnlyCounters = !waiting.includes(evidence) && !evidence.rule.flows.some(usesSockets);
      const isEmpty = count.connections === 0 && (usesOnlyCounters || isConfirming(evidence));
      return { ...count, rules: listServiceRules(evidence.rule), isEmpty };
    });
    this.#seemEmpty = new Set(
      targets.flatMap(({ realserver }, index) => (counts[index]?.connections === 0 ? realserver : [])),
    );
    return counts;
  }

  async close(): Promise<void> {
    await Promise.all(
      [...this.#logins.values()].map((login) => (typeof login === 'string' ? undefined : login.close())),
    );
  }

  async #collect(target: DrainTarget, states: readonly AgentState[]): Promise<Evidence> {
    const { config } = this.#options;
    const { realserver } = target;
    const planned = { config, target, states, rule: planDrainRule(config, target, states), sockets: NO_SOCKETS };
    if (!planned.rule.flows.some(usesSockets)) return planned;
    const login = this.#logins.get(realserver) ?? (await this.#logIn(realserver));
    const isDirector = config.directors.some(({ name }) => name === realserver);
    const rule = applyRealserverFacts(planned.rule, typeof login === 'string' ? login : login.facts, isDirector);
    const endpoints = rule.flows.filter(usesSockets).map(({ local }) => local);
    if (typeof login === 'string' || endpoints.length === 0) return { ...planned, rule };
    const sockets = await login.read(endpoints).catch(() => null);
    if (sockets !== null && (sockets.isWhole || sockets.items.length > 0)) return { ...planned, rule, sockets };
    await login.close();
    // After a lost connection, the next poll logs in again.
    const reason = 'lvsctl cannot read the sockets of the host';
    if (sockets === null) this.#logins.delete(realserver);
    else this.#logins.set(realserver, reason);
    return { ...planned, rule: applyRealserverFacts(planned.rule, reason, isDirector) };
  }

  async #logIn(realserver: string): Promise<RealserverSockets | string> {
    const login = await this.#options
      .openRealserver(realserver)
      .catch((error: Error) => `lvsctl cannot log in to the host: ${error.message}`);
    this.#logins.set(realserver, login);
    return login;
  }

  async #readTables(collected: readonly Evidence[], states: readonly AgentState[]): Promise<void> {
    const { directors, time } = this.#options;
    const rips = [...new Set(collected.flatMap(({ rule }) => rule.flows.map(({ rip }) => rip)))];
    const startMs = time.now();
    const tables = states.map(async (state) => {
      const { director } = state;
      // The next poll of the agents reports a director that has failed.
      const listing = await directors
        .get(director)
        ?.entries(rips)
        .catch(() => undefined);
      const contradictsCounters =
        listing?.items.length === 0 && collected.some((evidence) => countsEntries(state, evidence));
      const { items, isWhole } = listing === undefined || contradictsCounters ? UNREADABLE : listing;
      const history = this.#histories.getOrInsert(director, new EntryHistory());
      return [director, { items: history.observe(items, time.now()), isWhole }] as const;
    });
    this.#tables = new Map(await Promise.all(tables));
    this.#nextReadMs = startMs + (time.now() - startMs) * READ_INTERVAL_FACTOR;
  }
}

function countsEntries(state: AgentState, { target }: Evidence): boolean {
  const { active, inactive } = countConnections(state, target.realserver, target.services);
  return active + inactive > 0;
}

/** What lvsctl knows about a draining realserver at one poll, and the count that it derives from that. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { Listing } from '../../host/facts/limited-grep.ts';
import type { OpenSocket } from '../../host/facts/open-sockets.ts';
import type { DrainTarget } from './drain-plan.ts';
import type { DrainRule } from './drain-rule.ts';
import type { ObservedEntry } from './entry-history.ts';

export interface Evidence {
  readonly config: Config;
  readonly target: DrainTarget;
  readonly states: readonly AgentState[];
  readonly rule: DrainRule;
  readonly sockets: Listing<OpenSocket>;
}

/** The connection entries of each director. */
export type EntryTables = ReadonlyMap<string, Listing<ObservedEntry>>;

export interface ClientCount {
  readonly connections: number;
  /** Some of the clients, as `address:port`. */
  readonly clients: readonly string[];
  /** The services that still have connections. */
  readonly services: readonly string[];
  /** The entries that do not count, because their clients have been silent for too long. */
  readonly silent: number;
}

export interface WaitLimits {
  /** How long an entry may be silent and still count. */
  readonly silenceMs: number;
  /** The time until the drain times out. */
  readonly leftMs: number;
}

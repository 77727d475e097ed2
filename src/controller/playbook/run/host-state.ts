/** One host of a run: its connection, what is known of it, and how it stands. */

import type { HostFailure } from '../../cluster/failure.ts';
import type { Connection, HostConnection } from '../../transport/ssh/connection.ts';
import type { ModuleResult } from '../definition/module.ts';
import type { Variables } from '../definition/playbook.ts';
import type { RecapCounts } from './play-events.ts';

/** As inventory or topology describe it. */
export interface PlayHost {
  readonly name: string;
  readonly vars: Variables;
  readonly groups: readonly string[];
  readonly connection: HostConnection;
}

export interface HostState {
  readonly host: PlayHost;
  /** Made when it is needed first. */
  connection: Promise<Connection> | null;
  /** null: not gathered. */
  facts: Variables | null;
  /** Of set_fact and register: never taken for templates. */
  readonly registered: Map<string, unknown>;
  /** Variables that dynamic includes have given, innermost last. */
  readonly includeVars: Variables[];
  /** Names of results that are on their way. */
  readonly pending: Set<string>;
  /** failed and unreachable are out of the run; ended: out of this play, by meta. */
  status: 'ok' | 'failed' | 'unreachable' | 'ended';
  /** It has ended by the error of another host, which is fatal for all: `rescue` and `always` are for it, too. */
  isHalted: boolean;
  /** What it failed by, for `rescue` and the end. */
  failure: {
    readonly task: string;
    readonly name?: string | null;
    readonly result: ModuleResult;
    readonly cause: HostFailure | null;
    /** The task says no_log: only a rescue may see why. */
    readonly isSecret?: boolean;
  } | null;
  readonly notified: Set<string>;
  /** Handlers that an earlier run was to call there, and did not. */
  readonly pendingHandlers: Set<string>;
  readonly counts: RecapCounts;
}

export function createHostState(host: PlayHost): HostState {
  return {
    host,
    connection: null,
    facts: null,
    registered: new Map(),
    includeVars: [],
    pending: new Set(),
    status: 'ok',
    isHalted: false,
    failure: null,
    notified: new Set(),
    pendingHandlers: new Set(),
    counts: { ok: 0, changed: 0, unreachable: 0, failed: 0, skipped: 0, rescued: 0, ignored: 0 },
  };
}

export function isActive({ status }: HostState): boolean {
  return status === 'ok';
}

export function hasFailed({ status }: HostState): boolean {
  return status === 'failed' || status === 'unreachable';
}

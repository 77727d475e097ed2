/** The state of one host during a playbook run: its connection, variables and status. */

import type { HostFailure } from '../../reach/host-failure.ts';
import type { Connection, HostConnection } from '../../transport/ssh/connection.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import type { Variables } from '../definition/playbook.ts';
import type { RecapCounts } from './play-events.ts';

/** A host as described by the inventory or the topology. */
export interface PlayHost {
  readonly name: string;
  readonly vars: Variables;
  readonly groups: readonly string[];
  readonly connection: HostConnection;
}

export interface HostState {
  readonly host: PlayHost;
  /** The connection to the host. It is opened on first use. */
  connection: Promise<Connection> | null;
  /** The connections that `remote_user` and `connection` ask for. Each has a state of its own that only holds it. */
  readonly otherLogins: Map<string, HostState>;
  /** The Ansible facts of the host. Null until they are gathered. */
  facts: Variables | null;
  /** Variables from `set_fact` and `register`. Their values are never expanded as templates. */
  readonly registered: Map<string, unknown>;
  /** Variables from the active include_tasks entries, innermost last. */
  readonly includeVars: { readonly parameters: Variables; readonly loopVars: Variables }[];
  /**
   * The `register` variables of tasks that are queued for this host but have not run yet. Their values are not
   * available yet.
   */
  readonly pending: Set<string>;
  /**
   * The host's status. `failed` and `unreachable` remove the host from the whole run. `ended` removes the host only
   * from the current play.
   */
  status: 'ok' | 'failed' | 'unreachable' | 'ended';
  /**
   * Whether the host was stopped because another host failed while `any_errors_fatal` was set. A stopped host still
   * runs the `rescue` and `always` sections.
   */
  isHalted: boolean;
  /** The cause of the failure, used by `rescue` and the final summary. */
  failure: {
    readonly task: string;
    readonly name?: string | null;
    readonly result: ModuleResult;
    readonly cause: HostFailure | null;
    /**
     * Set if the failed task has `no_log`. The cause of the failure is then hidden, except from the tasks of a `rescue`
     * section.
     */
    readonly isSecret?: boolean;
  } | null;
  readonly notified: Set<string>;
  /**
   * Handlers that are still due on this host, because an earlier execution of a playbook notified them and ended before
   * running them.
   */
  readonly pendingHandlers: Set<string>;
  /** The handlers that may have a marker file on the host, each with the login that can remove the file. */
  readonly handlerMarkers: Map<string, HostState>;
  readonly counts: RecapCounts;
}

export function createHostState(host: PlayHost): HostState {
  return {
    host,
    connection: null,
    otherLogins: new Map(),
    facts: null,
    registered: new Map(),
    includeVars: [],
    pending: new Set(),
    status: 'ok',
    isHalted: false,
    failure: null,
    notified: new Set(),
    pendingHandlers: new Set(),
    handlerMarkers: new Map(),
    counts: { ok: 0, changed: 0, unreachable: 0, failed: 0, skipped: 0, rescued: 0, ignored: 0 },
  };
}

export function isActive({ status }: HostState): boolean {
  return status === 'ok';
}

export function hasFailed({ status }: HostState): boolean {
  return status === 'failed' || status === 'unreachable';
}

/** Whether the host is the machine on which lvsctl runs. */
export function isLocal({ host }: HostState): boolean {
  return host.connection.transport === 'local' || 'isLocal' in host.connection;
}

/**
 * Defines operations. An operation compares one part of a host's desired state with the host's current state. It
 * returns the commands that remove the difference, or the reason why none are needed. An operation executes nothing:
 * `lvsctl plan` shows the changes and `lvsctl apply` sends the commands.
 */

import type { Command, Secret } from '../../transport/shell/command.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { Digest } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';

export interface Change {
  /**
   * The symbol that the plan shows: `+` for an addition, `~` for a change, `-` for a removal, and `!` for a notice
   * about how a change is made.
   */
  readonly sign: '+' | '~' | '-' | '!';
  /** What is added, changed or removed. */
  readonly what: string;
  /** The reason for the change, as a short clause. */
  readonly why: string;
  /**
   * Identifies a change that other code treats specially, so that the other code does not depend on the text in `what`
   * or `why`.
   */
  readonly code?: 'release-upload' | 'agent-config' | 'agent-unit' | 'default-route';
}

export type OperationResult =
  | { readonly changes: readonly Change[]; readonly commands: readonly Command[] }
  | { readonly nothing: string };

export interface OperationContext {
  readonly digest: Digest;
  /** Hash of the release that directors should run. null on hosts without an agent. */
  readonly release: string | null;
  /** Hash of the VRRP process files in that release. */
  readonly vrrpParts: string | null;
  readonly configHash: string;
  /**
   * The generation number of the configuration. It is the current number if the configuration is unchanged, otherwise
   * the next number.
   */
  readonly generation: number;
  /**
   * The key that authenticates messages between directors (the peer sync key). `id` is its fingerprint, or null if a
   * new key will be generated. `file` is the key file's content, and is set only during `lvsctl apply`. `exchange`
   * itself is null if no key can be generated because some director is unreachable.
   */
  readonly exchange: { readonly id: string | null; readonly file: Secret | null } | null;
  /** Whether this run forces VRRP instances to stay BACKUP while it changes the directors. */
  readonly pinned: boolean;
}

export interface Operation {
  readonly name: string;
  decide(desired: DesiredHost, facts: HostFacts, context: OperationContext): OperationResult;
}

/**
 * Builds the result of an operation from its changes and commands. If there is nothing to do, the result contains the
 * text in `nothing` as the reason.
 */
export function toOperationResult(
  changes: readonly Change[],
  commands: readonly Command[],
  nothing: string,
): OperationResult {
  return changes.length === 0 && commands.length === 0 ? { nothing } : { changes, commands };
}

export function runCommand(...argv: readonly string[]): Command {
  return { kind: 'run', argv };
}

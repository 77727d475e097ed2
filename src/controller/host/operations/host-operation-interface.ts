/**
 * Defines operations. An operation compares one part of a host's desired state with the host's current state. It
 * returns the commands that remove the difference, or the reason why none are needed. An operation executes nothing:
 * `lvsctl plan` shows the changes and `lvsctl apply` sends the commands.
 */

import type { Command, Secret } from '../../transport/shell/command.ts';
import type { ConfigChanges } from '../desired/agent-config.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { Digest } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';

export interface Change {
  /** `+` adds, `~` changes, `-` removes, and `!` is a notice about how a change is made. */
  readonly sign: '+' | '~' | '-' | '!';
  /** What is added, changed or removed. */
  readonly what: string;
  /** The reason for the change, as a short clause. */
  readonly why: string;
  /** A shorter form of `why`, which a plan shows unless -v is given. */
  readonly shortWhy?: string;
  /** Lets a caller recognize a kind of change without its text. */
  readonly code?: 'release-upload' | 'agent-config' | 'agent-unit' | 'default-route' | 'sysctl';
}

export type OperationResult =
  { readonly changes: readonly Change[]; readonly commands: readonly Command[] } | { readonly nothing: string };

export interface OperationContext {
  readonly digest: Digest;
  /** Hash of the release that directors should run. null on hosts without an agent. */
  readonly release: string | null;
  /** Hash of the VRRP process files in that release. */
  readonly vrrpParts: string | null;
  readonly configHash: string;
  /** How the configuration differs from each one that a director runs. */
  readonly configChanges?: readonly ConfigChanges[] | undefined;
  /** The version counter of the agent's configuration. It is incremented only if the configuration has changed. */
  readonly generation: number;
  /**
   * The shared key that authenticates messages between directors. Null if a key is needed but cannot be generated,
   * because a director is unreachable.
   * - `id` is the key's fingerprint, or null if the key has yet to be generated.
   * - `file` is the content of the key file. It is set only during `lvsctl apply`.
   */
  readonly exchange: { readonly id: string | null; readonly file: Secret | null } | null;
  /** Whether some directors must stay BACKUP, because incompatible VRRP settings would give two MASTERs. */
  readonly pinned: boolean;
  /** Whether the agent gets its configuration on trial. Nothing that the previous one needs may be removed then. */
  readonly isTrial?: boolean | undefined;
}

export interface Operation {
  readonly name: string;
  /** The progress line after the commands have succeeded, in the past tense. */
  readonly done: string;
  decide(desired: DesiredHost, facts: HostFacts, context: OperationContext): OperationResult;
}

/** Without a change, the result has only the explanation in `nothing`. */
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

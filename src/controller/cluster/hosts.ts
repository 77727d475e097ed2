/** The hosts of one run: who they are, how they are reached, and what was read of them. */
import type { DesiredHost } from '../host/desired/desired-host.ts';
import { buildFactSteps, type HostFacts, parseFacts } from '../host/facts/host-facts.ts';
import { buildHostQuery } from '../host/operations/facts-query.ts';
import { extractErrorCause } from '../transport/shell/error-cause.ts';
import type { ScriptResult, Step } from '../transport/shell/step.ts';
import type { Connect, Connection, HostConnection } from '../transport/ssh/connection.ts';
import { HostError, type HostFailure, toHostFailure } from './failure.ts';

export interface Target {
  readonly wanted: DesiredHost;
  readonly connection: HostConnection;
}

/** What is known of one host after a look at it: facts, or why there are none. */
export type HostSnapshot =
  | {
      readonly target: Target;
      readonly connection: Connection;
      readonly facts: HostFacts;
      /** When the host was asked, and when it had answered, by our own clock, epoch ms. */
      readonly queriedMs?: { readonly from: number; readonly until: number };
    }
  | { readonly target: Target; readonly failure: HostFailure };

export interface ReadOptions {
  readonly connect: Connect;
  readonly signal?: AbortSignal;
  /** Release that a director would get if it is like this machine: lets the facts leave out what only a first upload needs. */
  readonly release: Promise<string | null>;
}

/** Connects to all hosts at once (the transport caps handshakes) and reads their facts. Never throws for a host. */
export async function readHosts(targets: readonly Target[], options: ReadOptions): Promise<HostSnapshot[]> {
  return Promise.all(targets.map((target) => readHost(target, options)));
}

async function readHost(target: Target, { connect, signal, release }: ReadOptions): Promise<HostSnapshot> {
  let connection: Connection | undefined;
  try {
    connection = await connect(target.connection, signal ? { signal } : {});
    const steps = buildReadSteps(target.wanted, await release);
    const from = Date.now();
    const facts = parseHostFacts(target, await connection.runScript(steps, signal ? { signal } : {}));
    return { target, connection, facts, queriedMs: { from, until: Date.now() } };
  } catch (error) {
    await connection?.close().catch(() => undefined);
    return { target, failure: toHostFailure(target.wanted.host, error) };
  }
}

/** The same hosts again: what was read before may have changed since. Those that could not be read stay as they are. */
export async function rereadHosts(snapshots: readonly HostSnapshot[], release: string | null): Promise<HostSnapshot[]> {
  return Promise.all(
    snapshots.map(async (snapshot) => {
      if ('failure' in snapshot) return snapshot;
      const { target, connection } = snapshot;
      const from = Date.now();
      const facts = parseHostFacts(target, await connection.runScript(buildReadSteps(target.wanted, release)));
      return { target, connection, facts, queriedMs: { from, until: Date.now() } };
    }),
  );
}

export function buildReadSteps(wanted: DesiredHost, release: string | null): Step[] {
  return buildFactSteps(buildHostQuery(wanted, release));
}

/** @throws HostError when a fact could not be read, which the shell of a sane host does not do. */
export function parseHostFacts({ wanted }: Target, { steps, failed }: ScriptResult): HostFacts {
  if (failed)
    throw new HostError(
      wanted.host,
      `reading ${failed.name} failed: ${extractErrorCause(failed.stderr) || failed.exitCode}`,
    );
  return parseFacts(steps, buildHostQuery(wanted, null));
}

export async function closeHostConnections(snapshots: readonly HostSnapshot[]): Promise<void> {
  await Promise.all(
    snapshots.map((snapshot) =>
      'connection' in snapshot ? snapshot.connection.close().catch(() => undefined) : undefined,
    ),
  );
}

/** Connects to the hosts that a command works on, and reads their current state (called "facts", as in Ansible). */

import type { DesiredHost } from '../host/desired/desired-host.ts';
import type { Digest } from '../host/desired/managed-file.ts';
import { buildFactSteps, type HostFacts, parseFacts } from '../host/facts/host-facts.ts';
import { buildHostQuery } from '../host/operations/required-host-facts.ts';
import { getSystem } from '../system.ts';
import { extractErrorCause } from '../transport/shell/error-cause.ts';
import type { ScriptResult, Step } from '../transport/shell/script-step-types.ts';
import type { Connect, Connection, HostConnection, RunOptions } from '../transport/ssh/connection.ts';
import { HostError, type HostFailure, toHostFailure } from './host-failure.ts';
import { type DirectorRecords, prepareRecordsRead } from './records/director-records.ts';

export interface Target {
  readonly wanted: DesiredHost;
  readonly connection: HostConnection;
}

/** The result of reading one host: its current state (`facts`), or the reason why it could not be read. */
export type HostSnapshot =
  | {
      readonly target: Target;
      readonly connection: Connection;
      readonly facts: HostFacts;
      /** When the query was sent and when the response arrived, in epoch ms by the local clock. */
      readonly queriedMs?: { readonly from: number; readonly until: number };
      /** A director's records, if they were read together with these facts. */
      readonly records?: DirectorRecords;
    }
  | { readonly target: Target; readonly failure: HostFailure };

export interface ReadOptions {
  readonly connect: Connect;
  readonly signal?: AbortSignal;
  /** The release for the controller's architecture. A director that has it needs no checks for an upload. */
  readonly release: Promise<string | null>;
  /** If set, the directors' records are read in the same round trip, and checked with this digest. */
  readonly recordsDigest?: Digest | undefined;
}

/** Reads all hosts in parallel, as far as the transport allows. Host errors are returned, not thrown. */
export async function readHosts(targets: readonly Target[], options: ReadOptions): Promise<HostSnapshot[]> {
  return Promise.all(targets.map((target) => readHost(target, options)));
}

async function readHost(
  target: Target,
  { connect, signal, release, recordsDigest }: ReadOptions,
): Promise<HostSnapshot> {
  let connection: Connection | undefined;
  try {
    connection = await connect(target.connection, signal ? { signal } : {});
    const steps = buildReadSteps(target.wanted, await release);
    const { host, director } = target.wanted;
    const recordsRead = director && recordsDigest && prepareRecordsRead(host, connection, recordsDigest);
    const from = getSystem().wall();
    const result = await connection.runScript([...steps, ...(recordsRead?.steps ?? [])], signal ? { signal } : {});
    const queriedMs = { from, until: getSystem().wall() };
    const facts = parseHostFacts(target, result);
    const records = recordsRead?.parse(result.steps.slice(steps.length).map(({ stdout }) => stdout));
    return { target, connection, facts, queriedMs, ...(records && { records }) };
  } catch (error) {
    await connection?.close().catch(() => undefined);
    return { target, failure: toHostFailure(target.wanted.host, error) };
  }
}

/** Hosts that failed the first time are not retried. */
export async function rereadHosts(snapshots: readonly HostSnapshot[], release: string | null): Promise<HostSnapshot[]> {
  return Promise.all(snapshots.map((own) => ('failure' in own ? own : readFacts(own.target, own.connection, release))));
}

export async function readFacts(target: Target, connection: Connection, release: string | null, options?: RunOptions) {
  const from = getSystem().wall();
  const facts = parseHostFacts(target, await connection.runScript(buildReadSteps(target.wanted, release), options));
  return { target, connection, facts, queriedMs: { from, until: getSystem().wall() } };
}

export function buildReadSteps(wanted: DesiredHost, release: string | null): Step[] {
  return buildFactSteps(buildHostQuery(wanted, release));
}

/**
 * Parses the output of the scripts that read a host's current state.
 * @throws HostError if one of the scripts failed, which does not happen on a healthy host
 */
export function parseHostFacts({ wanted }: Target, { steps, failed }: ScriptResult): HostFacts {
  if (failed)
    throw new HostError(
      wanted.host,
      `reading ${failed.name} failed: ${extractErrorCause(failed.stderr) || failed.exitCode}`,
    );
  return parseFacts(steps, buildHostQuery(wanted, null));
}

export function listConnections(snapshots: readonly HostSnapshot[]): Connection[] {
  return snapshots.flatMap((snapshot) => ('connection' in snapshot ? [snapshot.connection] : []));
}

export async function closeHostConnections(snapshots: readonly HostSnapshot[]): Promise<void> {
  await Promise.all(
    snapshots.map((snapshot) =>
      'connection' in snapshot ? snapshot.connection.close().catch(() => undefined) : undefined,
    ),
  );
}

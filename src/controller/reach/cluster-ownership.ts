/** Keeps a command away from a director that serves another cluster than the one in the topology. */

import type { Config } from '../../model/config/config.ts';
import { directorOwnerFact } from '../host/facts/director-owner.ts';
import { AGENT_CONFIG_FILES } from '../host/operations/required-host-facts.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import { FatalHostError, type HostFailure } from './host-failure.ts';
import type { HostSnapshot } from './read-hosts.ts';

export interface ExpectedOwner {
  readonly cluster: string;
  /** The cluster's previous name, from `--rename-from`. A director that still uses this name is accepted too. */
  readonly formerName: string | null;
  readonly directors: readonly string[];
}

export function getExpectedOwner({ cluster, directors }: Config, formerName: string | null = null): ExpectedOwner {
  return { cluster, formerName, directors: directors.map(({ name }) => name) };
}

const OWNER_TIMEOUT_MS = 15_000;

/**
 * Returns the refusal for a director of another cluster, or null if the topology may be used on the host.
 * @param owner - the cluster that the host serves as a director
 */
function findOwnerConflict(host: string, owner: string | null, expected: ExpectedOwner): HostFailure | null {
  const { cluster, formerName, directors } = expected;
  if (!directors.includes(host) || owner === null || owner === cluster || owner === formerName) return null;
  return {
    host,
    kind: 'policy',
    message: `${host} serves cluster ${owner}, this file is for ${cluster}`,
    hints: [
      'check the topology file and the inventory',
      `to rename the cluster, run lvsctl apply --rename-from ${owner}; to use ${host} in another cluster, first run lvsctl destroy with the topology of ${owner}`,
    ],
  };
}

/** Stops a command that changes something. */
export function refuseOtherCluster(conflict: HostFailure): never {
  throw new FatalHostError(conflict);
}

/**
 * Wraps `connect` so that it checks the owner of each director before the caller can use the connection.
 * @param onConflict - called for a director of another cluster; if it throws, the connection attempt fails
 */
export function withOwnerCheck(
  connect: Connect,
  expected: ExpectedOwner,
  onConflict: (conflict: HostFailure) => void = refuseOtherCluster,
): Connect {
  return async (host, options) => {
    const connection = await connect(host, options);
    if (options?.skipsOwnerCheck || !expected.directors.includes(host.name)) return connection;
    try {
      const conflict = findOwnerConflict(host.name, await readOwner(connection, options?.signal), expected);
      if (conflict !== null) onConflict(conflict);
      return connection;
    } catch (error) {
      await connection.close().catch(() => undefined);
      throw error;
    }
  };
}

async function readOwner(connection: Connection, signal: AbortSignal | undefined): Promise<string | null> {
  const { steps } = await connection.runScript(
    [{ name: directorOwnerFact.name, text: directorOwnerFact.script(AGENT_CONFIG_FILES) }],
    { timeoutMs: OWNER_TIMEOUT_MS, ...(signal ? { signal } : {}) },
  );
  return directorOwnerFact.parse(steps[0]?.stdout ?? '');
}

/**
 * Ends the command if a host failed because it serves another cluster. Other failures concern only one host.
 * @throws FatalHostError (policy)
 */
export function rethrowOwnerConflict(failure: HostFailure | null): void {
  if (failure?.kind === 'policy') refuseOtherCluster(failure);
}

/** @throws FatalHostError (policy) if one of the directors serves another cluster */
export function requireOwnDirectors(readings: readonly HostSnapshot[], expected: ExpectedOwner): void {
  for (const reading of readings) {
    const { host } = reading.target.wanted;
    rethrowOwnerConflict(
      'facts' in reading ? findOwnerConflict(host, reading.facts.directorOf, expected) : reading.failure,
    );
  }
}

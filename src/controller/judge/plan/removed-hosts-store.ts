/** Reads what the directors know about former hosts, and writes their list of removed hosts. */
import type { Config } from '../../../model/config/config.ts';
import { type Digest, MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { HostError } from '../../reach/host-failure.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { readRecords } from '../../reach/records/director-records.ts';
import type { Command } from '../../transport/shell/command.ts';
import { extractErrorCause } from '../../transport/shell/error-cause.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { type RemovedHostRecord, renderRemovedHosts } from './removed-host-records.ts';

const TIMEOUT_MS = 30_000;

/**
 * Reads the configurations of the directors that do not run the configuration with this hash.
 * @throws if a connection fails
 */
export async function readFormerConfigs(
  readings: readonly HostSnapshot[],
  configHash: string,
  digest: Digest,
): Promise<Config[]> {
  const configs = readings.map(async (reading) => {
    if (!('facts' in reading) || reading.target.wanted.director === null) return [];
    const { directorOf, agent } = reading.facts;
    if (directorOf === null || agent?.state?.config.hash === configHash) return [];
    const records = reading.records ?? (await readRecords(reading.target.wanted.host, reading.connection, digest));
    return records.running?.config ?? [];
  });
  return (await Promise.all(configs)).flat();
}

/**
 * Writes the list of removed hosts to a director, unless the director has that list.
 * @returns the facts of the director with the new file
 * @throws HostError, ConnectionFailure
 */
export async function writeRemovedHosts(
  { connection, facts }: { readonly connection: Connection; readonly facts: HostFacts },
  hosts: readonly RemovedHostRecord[],
): Promise<HostFacts> {
  const path = MANAGED_PATHS.removedHosts;
  const content = renderRemovedHosts(hosts);
  if ((facts.files[path]?.content ?? '') === content) return facts;
  const command: Command = content === '' ? { kind: 'remove', path } : { kind: 'write', path, mode: 0o600, content };
  const steps = [{ name: 'removed hosts', commands: [command] }];
  const { failed } = await connection.runScript(steps, { timeoutMs: TIMEOUT_MS });
  if (failed) throw new HostError(connection.host.name, `cannot write ${path}: ${extractErrorCause(failed.stderr)}`);
  return { ...facts, files: { ...facts.files, [path]: { content, managed: null } } };
}

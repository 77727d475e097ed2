/** What plan, apply and status share: from options to hosts, their connections, and a reading of them. */
import { createHash } from 'node:crypto';
import type { Config } from '../../../model/config/config.ts';
import { closeAll, type Reading, readHosts, type Target } from '../../cluster/hosts.ts';
import { unmanagedAmong, type View, viewOf } from '../../cluster/plan/snapshot.ts';
import { buildRelease, ReleaseMissingError } from '../../cluster/release/release.ts';
import { failedLastTime } from '../../cluster/run-history.ts';
import { wantedHosts } from '../../host/desired/build-hosts.ts';
import type { ReleaseNames } from '../../host/operations/agent-release.ts';
import type { Host } from '../../inventory/host.ts';
import { groupsOf, matchHosts } from '../../inventory/host-pattern.ts';
import { Failure } from '../../output/failure.ts';
import { createOutput } from '../../output/output.ts';
import { askSecret, canAsk } from '../../output/prompt.ts';
import type { Connect, HostConnection } from '../../transport/ssh/connection.ts';
import { clusterHosts, connectionsOf } from './host-connections.ts';
import { withSecrets } from './secrets.ts';
import { readForService } from './single-service.ts';
import { readTopology, type TopologyOptions } from './topology.ts';

export interface ClusterOptions extends TopologyOptions {
  readonly inventory?: string | undefined;
  readonly limit?: string | undefined;
}

export interface Cluster {
  readonly config: Config;
  /** All hosts that the limit leaves. */
  readonly targets: readonly Target[];
  /** The directors that are not among them. */
  readonly leftOut: readonly HostConnection[];
  /** Whether the limit leaves a host. */
  readonly isMeant: (host: string) => boolean;
  readonly connect: Connect;
}

export interface ReadCluster extends View {
  /** The same hosts by what has been read of them since. */
  readonly again: (readings: readonly Reading[]) => View;
}

/**
 * @param isWhole - targets are all hosts, whatever the limit
 * @throws Failure 5 for what is wrong with topology, inventory, secrets or limit.
 */
export async function openCluster(options: ClusterOptions, { isWhole = false } = {}): Promise<Cluster> {
  const config = await withSecrets(await readTopology(options));
  const hosts = await clusterHosts(config, options);
  const isMeant = await limited(config.cluster, hosts, options.limit);
  const connectionTo = connectionsOf(config);
  const connections = new Map(hosts.map((host) => [host.name, connectionTo(host)] as const));
  const { createConnect } = await import('../../transport/ssh/connect.ts');
  const wanted = wantedHosts(config).filter(({ host }) => isWhole || isMeant(host));
  const targets = wanted.flatMap((one) => {
    const connection = connections.get(one.host);
    return connection === undefined ? [] : [{ wanted: one, connection }];
  });
  const leftOut = config.directors.flatMap(({ name }) =>
    isWhole || isMeant(name) ? [] : (connections.get(name) ?? []),
  );
  const asks = canAsk(createOutput(options));
  const connect = createConnect(asks ? { askPassphrase: (file) => askSecret(`Passphrase for ${file}: `) } : {});
  return { config, targets, leftOut, isMeant, connect };
}

export interface Look {
  /** Only what this service needs is wanted of the hosts. */
  readonly service?: string | undefined;
  /** The time that counts where generations have to be made without a director that could say; a saved plan has its own. */
  readonly nowSeconds?: number | undefined;
}

/** One look at all hosts, in parallel. */
export async function readCluster({ config, targets, connect }: Cluster, look: Look = {}): Promise<ReadCluster> {
  // Hashed while the hosts answer.
  const hashing = Promise.all([releaseFor('x64'), releaseFor('arm64')]);
  const own = hashing.then(([x64, arm64]) => (process.arch === 'arm64' ? arm64 : x64));
  const release = own.then((one) => ('hash' in one ? one.hash : null));
  release.catch(() => undefined);
  const read = await readHosts(targets, { connect, release });
  try {
    const [x64, arm64] = await hashing;
    const nowSeconds = look.nowSeconds ?? Math.floor(Date.now() / 1000);
    const around = { digest, releases: { x64, arm64 }, nowSeconds };
    if (look.service !== undefined) return await readForService(config, look.service, read, around);
    const again = (readings: readonly Reading[]) => viewOf(config, unmanagedAmong(config, readings), readings, around);
    return { ...again(read), again };
  } catch (error) {
    await closeAll(read);
    throw error;
  }
}

export function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

async function releaseFor(architecture: 'x64' | 'arm64'): Promise<ReleaseNames | { problem: string }> {
  try {
    const { hash, node, vrrpParts } = await buildRelease(architecture);
    return { hash, node, vrrpParts };
  } catch (error) {
    if (error instanceof ReleaseMissingError) return { problem: error.message };
    throw error;
  }
}

/** @throws Failure 5 for names that nothing has, and when nobody is left. */
async function limited(
  cluster: string,
  hosts: readonly Host[],
  limit: string | undefined,
): Promise<(name: string) => boolean> {
  if (limit === undefined) return () => true;
  const failed = limit.includes('@failed') ? await failedLastTime(cluster) : [];
  if (failed === null) throw new Failure(5, `--limit @failed: no earlier run on ${cluster} is known here`);
  const found = matchHosts(limit, groupsOf(hosts), new Map([['failed', failed]]));
  if ('hosts' in found && found.hosts.length > 0) return (name) => found.hosts.includes(name);
  if ('hosts' in found) throw new Failure(5, `--limit ${limit} leaves no host`);
  const problems = found.problems.map(
    ({ message, suggestion }) => `${message}${suggestion === null ? '' : `; did you mean ${suggestion}?`}`,
  );
  const known = [...new Set(hosts.flatMap(({ name, groups }) => [name, ...groups]))];
  throw new Failure(5, `--limit: ${problems.join('; ')}`, [`there are ${known.join(', ')}`]);
}

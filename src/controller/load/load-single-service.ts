/**
 * Implements `--service`: the desired state is the directors' running configuration, with only that service taken from
 * the topology.
 */

import type { Config } from '../../model/config/config.ts';
import { buildDesiredHosts } from '../host/desired/compute-desired-state.ts';
import {
  buildClusterSnapshot,
  type ClusterSnapshot,
  collectAgentStates,
  findKeepalivedDirectors,
  type SnapshotInputs,
} from '../judge/plan/cluster-snapshot.ts';
import { mergeSingleService, preserveSysctls } from '../judge/plan/plan-single-service.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { type HostSnapshot, rereadHosts } from '../reach/read-hosts.ts';
import { getIntactConfig, readConfigFile } from '../reach/running-config.ts';

type ReachableReading = Extract<HostSnapshot, { readonly facts: unknown }>;

const FULL_APPLY_HINT = 'run lvsctl apply without --service first';

/**
 * Builds a cluster snapshot in which only the given service is taken from the topology. All other services keep their
 * running configuration.
 * @throws Failure (bad input) if the service cannot be changed on its own
 */
export async function readForService(
  topology: Config,
  service: string,
  initialReadings: readonly HostSnapshot[],
  environment: SnapshotInputs,
): Promise<ClusterSnapshot & { readonly rebuild: (readings: readonly HostSnapshot[]) => ClusterSnapshot }> {
  const running = await fetchRunningConfig(initialReadings, environment);
  const config = mergeSingleService(running, topology, service);
  if ('problem' in config)
    throw new Failure(EXIT.badInput, `--service ${service}: ${config.problem}`, [FULL_APPLY_HINT]);
  const hosts = new Set(buildDesiredHosts(config).map(({ host }) => host));
  const rebuild = (readings: readonly HostSnapshot[]): ClusterSnapshot => {
    requireUnchangedConfig(initialReadings, readings);
    const view = buildClusterSnapshot(config, findKeepalivedDirectors(config, readings), readings, environment);
    return { ...view, hostSnapshots: view.hostSnapshots.map(keepCurrentSysctls) };
  };
  const affected = initialReadings.filter(({ target }) => hosts.has(target.wanted.host));
  const { x64 } = environment.releases;
  const release = 'hash' in x64 ? x64.hash : null;
  const reread = await rereadHosts(rebuild(affected).hostSnapshots, release);
  // The records of the first reading are kept.
  return { ...rebuild(reread.map((reading, index) => ({ ...affected[index], ...reading }))), rebuild };
}

/** This run has copied the other services from the earlier configuration, and would undo a change since. */
function requireUnchangedConfig(first: readonly HostSnapshot[], now: readonly HostSnapshot[]): void {
  const hash = collectAgentStates(first)[0]?.config.hash;
  if (collectAgentStates(now).every(({ config }) => config.hash === hash)) return;
  throw new Failure(
    EXIT.badInput,
    '--service: nothing was applied, because another run has changed the cluster in the meantime',
    ['run the command again'],
  );
}

function keepCurrentSysctls(reading: HostSnapshot): HostSnapshot {
  if (!('facts' in reading)) return reading;
  const { target, facts } = reading;
  return { ...reading, target: { ...target, wanted: preserveSysctls(target.wanted, facts) } };
}

/** Fetches the running configuration from a director. All directors that respond must run the same configuration. */
async function fetchRunningConfig(
  initialReadings: readonly HostSnapshot[],
  { digest }: SnapshotInputs,
): Promise<Config> {
  const directors = initialReadings.filter(
    (reading): reading is ReachableReading => 'facts' in reading && reading.facts.agent?.state != null,
  );
  const hashes = new Set(directors.map(({ facts }) => facts.agent?.state?.config.hash));
  const [first] = directors;
  if (first === undefined)
    throw new Failure(
      EXIT.badInput,
      '--service: cannot read the running configuration: no director has a responding agent',
      [FULL_APPLY_HINT],
    );
  if (hashes.size > 1)
    throw new Failure(EXIT.badInput, '--service: the directors have different configurations', [FULL_APPLY_HINT]);
  const config = getIntactConfig(await readConfigFile(first.connection), digest);
  if (config !== null) return config;
  throw new Failure(EXIT.badInput, `--service: cannot read the running configuration of ${first.target.wanted.host}`, [
    FULL_APPLY_HINT,
  ]);
}

/**
 * The cluster's part of a plan: what the directors run now, who applied it, and how the topology differs from it.
 * Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { formatExportCommand, listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import { serializeConfigForHash } from '../../host/desired/agent-config.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import type { DirectorRecords, RunningConfig } from '../../reach/records/director-records.ts';
import type { HistoryHeader } from '../../reach/records/history-entry.ts';
import { findRunningEntry, mergeEntries } from '../history/cluster-history.ts';
import { formatNames } from '../verify/path-finding.ts';
import { type ClusterChange, listClusterChanges } from './cluster-changes.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';
import { hasKnownGeneration } from './plan.ts';

/** A configuration that some directors run, and its differences from the topology. */
export interface RunningPlan {
  readonly directors: readonly string[];
  /** Null for a new cluster. */
  readonly generation: number | null;
  readonly appliedBy: string | null;
  readonly appliedAt: string | null;
  readonly changes: readonly ClusterChange[];
}

export interface ClusterPlan {
  readonly cluster: string;
  /** The generation that the directors have after the apply. */
  readonly generation: number;
  /** One entry for each configuration that the selected directors run, newest first. */
  readonly running: readonly RunningPlan[];
  readonly notes: readonly string[];
}

/**
 * @param records - what the selected directors have recorded, as far as they could be read
 * @param version - the version of this lvsctl
 */
export function planCluster(
  snapshot: ClusterSnapshot,
  records: readonly DirectorRecords[],
  version: string,
): ClusterPlan {
  const { config, hostSnapshots, shared } = snapshot;
  const wanted = findWantedConfig(snapshot);
  const running = wanted === null ? [] : compareWithRunning(records, wanted, shared.configHash);
  const hasChanges = running.some(({ changes }) => changes.length > 0);
  return {
    cluster: config.cluster,
    generation: shared.generation,
    running,
    notes: [
      ...records
        .filter(({ hasUnreadableConfig }) => hasUnreadableConfig)
        .map(({ director }) => `the configuration of ${director} cannot be read, so its changes are not listed`),
      ...(hasChanges ? explainNewDefaults(hostSnapshots, version) : []),
      ...(records.length > 0 ? explainGenerationJump(snapshot) : []),
      ...explainUnmanagedRealservers(config),
    ],
  };
}

/** Returns the configuration as the agents get it. During a migration, it differs from the topology. */
function findWantedConfig({ config, hostSnapshots, shared }: ClusterSnapshot): Config | null {
  const directors = hostSnapshots.flatMap(({ target: { wanted } }) => wanted.director ?? []);
  const hasHash = (candidate: Config): boolean =>
    shared.digest(serializeConfigForHash(candidate)) === shared.configHash;
  if (directors.length > 0 && hasHash(config))
    return { ...JSON.parse(serializeConfigForHash({ ...config, services: [] })), services: config.services };
  return directors.map(({ configText }) => (JSON.parse(configText) as { config: Config }).config).find(hasHash) ?? null;
}

function compareWithRunning(records: readonly DirectorRecords[], wanted: Config, wantedHash: string): RunningPlan[] {
  const isNew = records.length > 0 && records.every((own) => own.running === null && !own.hasUnreadableConfig);
  if (isNew) {
    const directors = records.map(({ director }) => director);
    return [
      { directors, generation: null, appliedBy: null, appliedAt: null, changes: listClusterChanges(null, wanted) },
    ];
  }
  const history = mergeEntries(records.flatMap(({ entries }) => entries));
  const configured = records
    .flatMap(({ director, running }) => (running === null ? [] : [{ director, running }]))
    .sort((left, right) => right.running.generation - left.running.generation);
  return [...Map.groupBy(configured, ({ running }) => running.hash).values()].flatMap((group) =>
    group.slice(0, 1).map(({ running }) => ({
      directors: group.map(({ director }) => director),
      generation: running.generation,
      ...findAuthor(history, running),
      changes: running.hash === wantedHash ? [] : listClusterChanges(running.config, wanted),
    })),
  );
}

function findAuthor(
  history: readonly HistoryHeader[],
  running: RunningConfig,
): Pick<RunningPlan, 'appliedBy' | 'appliedAt'> {
  const entry = findRunningEntry(history, running);
  return {
    appliedBy: entry?.appliedBy ?? running.logged?.who ?? null,
    appliedAt: entry?.appliedAt ?? running.logged?.at ?? null,
  };
}

function explainUnmanagedRealservers(config: Config): string[] {
  const names = listUnmanagedRealservers(config);
  if (names.length === 0) return [];
  const command = formatExportCommand(names.length === 1 ? names.join() : 'NAME');
  return [
    `lvsctl does not read or change ${formatNames(names)} (unmanaged); \`${command}\` prints the owner's commands`,
  ];
}

function explainNewDefaults(snapshots: readonly HostSnapshot[], version: string): string[] {
  const versions = snapshots.flatMap((snapshot) => ('facts' in snapshot && snapshot.facts.agent?.state?.version) || []);
  const other = versions.find((candidate) => candidate !== version);
  if (other === undefined) return [];
  return [`the directors run lvsctl ${other}; a change that you did not make is a different default in ${version}`];
}

function explainGenerationJump({ config, hostSnapshots, shared }: ClusterSnapshot): string[] {
  const reported = hostSnapshots.map((own) => ('facts' in own && own.facts.agent?.state?.config.generation) || 0);
  if (shared.generation <= Math.max(0, ...reported) + 1) return [];
  const known = hostSnapshots.filter(hasKnownGeneration).map(({ target }) => target.wanted.host);
  const unknown = config.directors.map(({ name }) => name).filter((name) => !known.includes(name));
  return [
    `the generation jumps to ${shared.generation} (the Unix time), because it must be higher than the unknown generation of ${unknown.join(' and ')}`,
  ];
}

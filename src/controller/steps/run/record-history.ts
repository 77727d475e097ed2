/**
 * Records a run in the history on the directors. What is recorded follows from what the directors run afterwards, so an
 * apply that failed or was undone leaves no entry. A failure to record never fails the run.
 */

import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';
import { buildHistory, findRunningEntry, mergeEntries } from '../../judge/history/cluster-history.ts';
import { addAppliedEntry, planHistoryUpdate } from '../../judge/history/history-update.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import {
  type DirectorRecords,
  readFullRecords,
  readRecords,
  updateHistoryFiles,
} from '../../reach/records/director-records.ts';
import type { HistoryEntry } from '../../reach/records/history-entry.ts';
import { maskTopology, reconstructTopology } from '../../reach/records/topology-text.ts';
import { getSystem } from '../../system.ts';
import type { HostRun, Run, RunOutcome } from './run.ts';

export interface HistoryRequest {
  /** The configuration that the run applies, with resolved secrets. */
  readonly config: Config;
  /** The topology that describes `config`, or null if none does, as with `--service`. */
  readonly topologyText: string | null;
  readonly who: string;
  readonly command: string;
  /** The name of the entry that the run restores, or null if it is no rollback. */
  readonly restores: string | null;
  readonly version: string;
  readonly coversAllHosts: boolean;
  readonly warn: (message: string) => void;
}

/** Runs `work`, which changes the directors of a locked run, and records the result in their history. */
export async function withHistory(
  run: Run,
  request: HistoryRequest,
  work: () => Promise<RunOutcome>,
): Promise<RunOutcome> {
  const directors = run.hosts.filter(({ target }) => target.wanted.director !== null);
  await saveUnrecordedConfigs(run, directors, request);
  let ended: RunOutcome = 'failed';
  try {
    ended = await work();
    return ended;
  } finally {
    if (!run.signal?.aborted) await recordResult(run, directors, request, ended);
  }
}

/** Saves a running configuration that has no entry, so that the change that follows can be rolled back. */
async function saveUnrecordedConfigs(run: Run, directors: readonly HostRun[], request: HistoryRequest): Promise<void> {
  const heads = await visit(directors, request, (name, { connection }) =>
    readRecords(name, connection, run.shared.digest),
  );
  const stored = mergeEntries(heads.flatMap(({ entries }) => entries));
  if (heads.every(({ running }) => running === null || findRunningEntry(stored, running) !== undefined)) return;
  const records = await readAll(run, directors, request);
  // A configuration that an interrupted run has left only on BACKUPs is not recorded until a later run completes it.
  const history = buildHistory(records.map((own) => (own.isOnTrial ? { ...own, running: null } : own))).filter(
    (entry) => !entry.standbyOnly || findRunningEntry(stored, entry) !== undefined,
  );
  await writeAll(run, directors, request, history, records);
}

async function recordResult(
  run: Run,
  directors: readonly HostRun[],
  request: HistoryRequest,
  ended: RunOutcome,
): Promise<void> {
  const records = await readAll(run, directors, request);
  const stored = mergeEntries(records.flatMap(({ entries }) => entries));
  const applied = describeAppliedConfig(run, directors, records, request, ended);
  const isComplete = ended === 'done' && request.coversAllHosts;
  const history = applied === null ? stored : addAppliedEntry(stored, applied, isComplete);
  await writeAll(run, directors, request, history, records);
}

/** Builds the entry for the configuration of the run. Returns null if no director runs it. */
function describeAppliedConfig(
  { shared: { configHash, digest } }: Run,
  directors: readonly HostRun[],
  records: readonly DirectorRecords[],
  { config, topologyText, who, command, restores, version }: HistoryRequest,
  ended: RunOutcome,
): Omit<HistoryEntry, 'revision'> | null {
  const updated = records.flatMap(({ director, running, isOnTrial }) => {
    const state = directors.find(({ target }) => target.wanted.host === director)?.facts.agent?.state;
    const isUpdated = running?.hash === configHash && state?.config.hash === configHash && !isOnTrial;
    return isUpdated ? [{ director, running, state }] : [];
  });
  const [first] = updated;
  if (first === undefined) return null;
  const skipped = config.directors.flatMap(({ name }) =>
    updated.some(({ director }) => director === name) ? [] : name,
  );
  const isServing = updated.some(
    ({ state: { vrrp } }) => vrrp.instances.length === 0 || vrrp.instances.some(({ state }) => state === 'MASTER'),
  );
  return {
    schema: 1,
    generation: Math.max(...updated.map(({ running }) => running.generation)),
    hash: configHash,
    sysctlHash: topologyText === null ? null : digest(serializeSysctls(config)),
    appliedBy: who,
    appliedAt: `${new Date(getSystem().wall()).toISOString().slice(0, 19)}Z`,
    command,
    version,
    reconstructed: topologyText === null,
    skipped,
    standbyOnly: skipped.length > 0 && !isServing,
    restores,
    finished: ended === 'done' && skipped.length === 0,
    text: topologyText === null ? reconstructTopology(first.running.config) : maskTopology(topologyText, config),
  };
}

function serializeSysctls({ directors, realservers }: Config): string {
  return toCanonicalJson([...directors, ...realservers].map(({ name, sysctl }) => [name, sysctl]));
}

function readAll(
  { shared }: Run,
  directors: readonly HostRun[],
  request: HistoryRequest,
): Promise<DirectorRecords<HistoryEntry>[]> {
  return visit(directors, request, (name, { connection }) => readFullRecords(name, connection, shared.digest));
}

async function writeAll(
  { shared }: Run,
  directors: readonly HostRun[],
  request: HistoryRequest,
  history: readonly HistoryEntry[],
  records: readonly DirectorRecords<HistoryEntry>[],
): Promise<void> {
  await visit(directors, request, async (name, { connection }) => {
    const own = records.find(({ director }) => director === name);
    // A director without a configuration may have no agent, and `destroy` would then not remove the history.
    if (own?.running) await updateHistoryFiles(name, connection, planHistoryUpdate(history, own), shared.digest);
  });
}

/** Runs `work` on all directors in parallel. A director on which it fails is reported and has no result. */
async function visit<Result>(
  directors: readonly HostRun[],
  { warn }: HistoryRequest,
  work: (name: string, host: HostRun) => Promise<Result>,
): Promise<Result[]> {
  const results = directors.map(async (host): Promise<Result[]> => {
    const name = host.target.wanted.host;
    try {
      return [await work(name, host)];
    } catch (error) {
      if (host.failure === null) warn(`cannot update the history: ${toHostFailure(name, error).message}`);
      return [];
    }
  });
  return (await Promise.all(results)).flat();
}

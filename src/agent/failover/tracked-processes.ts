/**
 * Watches the processes that VRRP instances track. While a tracker has enough processes, only these are read again,
 * which is cheap. All processes are read when one of them is missing, and then once a second.
 */
import type { TrackedProcessConfig } from '../../model/config/schema/vrrp-tracked-process.ts';
import { formatProcessTracker, hasProcessQuorum, matchesProcess } from '../../model/config/vrrp-tracked-process.ts';
import type { Clock } from '../kernel/clock.ts';
import type * as ProcessTable from '../kernel/process-table.ts';
import type { Journal } from '../runtime/journal.ts';
import type { TrackerState } from '../vrrp/protocol/tracked-state.ts';

const POLL_INTERVAL_MS = 250;
const SCAN_INTERVAL_MS = 1_000;

export interface TrackedProcessesOptions {
  readonly clock: Clock;
  readonly journal: Pick<Journal, 'log'>;
  readonly processTable: typeof ProcessTable;
  readonly onChange: () => void;
}

interface WatchedProcess {
  readonly config: TrackedProcessConfig;
  state: TrackerState;
  /** The matching processes. While there are enough, the list may lack some that have started since the last scan. */
  pids: readonly string[];
  scannedAtMs: number;
  /** When `state` changes, if the number of processes stays as it is. */
  changeAtMs: number | null;
  readError: string | null;
}

type ReadWords = (pid: string, isCommandLine: boolean) => Promise<string[]>;

export class TrackedProcesses {
  readonly #options: TrackedProcessesOptions;
  #watched = new Map<string, WatchedProcess>();
  #isPolling = false;
  #cancelTimer: () => void = () => {};

  constructor(options: TrackedProcessesOptions) {
    this.#options = options;
  }

  /** Sets the trackers. Those that already existed keep their state. */
  configure(processes: readonly TrackedProcessConfig[]): void {
    const entries = processes.map((config): [string, WatchedProcess] => {
      const name = formatProcessTracker(config);
      const scannedAtMs = Number.NEGATIVE_INFINITY;
      const added = { config, state: 'unknown', pids: [], scannedAtMs, changeAtMs: null, readError: null } as const;
      return [name, this.#watched.get(name) ?? added];
    });
    this.#watched = new Map(entries);
    void this.#poll();
  }

  states(): Record<string, TrackerState> {
    return Object.fromEntries([...this.#watched].map(([name, { state }]) => [name, state]));
  }

  /** Returns why the tracker is down or has no current result, or null. */
  getProblem(name: string): string | null {
    const watched = this.#watched.get(name);
    return watched?.readError ?? (watched?.state === 'down' ? describeCount(watched) : null);
  }

  async #poll(): Promise<void> {
    this.#cancelTimer();
    if (this.#isPolling) return;
    this.#isPolling = true;
    const read = cacheReads(this.#options.processTable.readProcessWords);
    for (const [name, watched] of this.#watched) await this.#update(name, watched, read);
    this.#isPolling = false;
    const { clock } = this.#options;
    if (this.#watched.size > 0)
      this.#cancelTimer = clock.setTimer(clock.now() + POLL_INTERVAL_MS, () => void this.#poll());
  }

  /** Counts the processes. If /proc cannot be read, the tracker keeps its state. */
  async #update(name: string, watched: WatchedProcess, read: ReadWords): Promise<void> {
    const countBefore = watched.pids.length;
    try {
      watched.pids = await this.#findProcesses(watched, read);
      watched.readError = null;
    } catch (error) {
      watched.readError = `cannot read the processes: ${(error as Error).message}`;
      return;
    }
    const { config, pids } = watched;
    const state = hasProcessQuorum(config, pids.length) ? 'up' : 'down';
    const nowMs = this.#options.clock.now();
    const delayMs = pids.length < countBefore ? config.delayMs : config.forkDelayMs;
    watched.changeAtMs = state === watched.state ? null : (watched.changeAtMs ?? nowMs + delayMs);
    const isDue = watched.state === 'unknown' || nowMs >= (watched.changeAtMs ?? Number.POSITIVE_INFINITY);
    if (isDue && this.#watched.get(name) === watched) this.#setState(name, watched, state);
  }

  async #findProcesses(watched: WatchedProcess, read: ReadWords): Promise<readonly string[]> {
    const { config, pids, changeAtMs } = watched;
    const remaining = await filterProcesses(config, pids, read);
    if (remaining.length >= config.quorum && config.quorumMax === undefined) return remaining;
    const nowMs = this.#options.clock.now();
    const isScanDue = nowMs >= Math.min(watched.scannedAtMs + SCAN_INTERVAL_MS, changeAtMs ?? Number.POSITIVE_INFINITY);
    if (remaining.length === pids.length && !isScanDue) return remaining;
    const found = await filterProcesses(config, await this.#options.processTable.listProcessIds(), read);
    watched.scannedAtMs = nowMs;
    return found;
  }

  #setState(name: string, watched: WatchedProcess, state: 'up' | 'down'): void {
    const { journal, onChange } = this.#options;
    const fields = { process: name };
    if (state === 'down')
      journal.log('warning', 'tracker.process_down', `process ${name} is down: ${describeCount(watched)}`, fields);
    else if (watched.state === 'down') journal.log('notice', 'tracker.process_up', `process ${name} is up`, fields);
    watched.state = state;
    watched.changeAtMs = null;
    onChange();
  }
}

/** Lets all trackers of one poll share the files that were read. */
function cacheReads(readProcessWords: ReadWords): ReadWords {
  const cache = new Map<string, Promise<string[]>>();
  return (pid, isCommandLine) => {
    const key = `${pid} ${isCommandLine}`;
    const words = cache.get(key) ?? readProcessWords(pid, isCommandLine);
    cache.set(key, words);
    return words;
  };
}

/** Reads one file at a time, so that a host with many processes does not use up the agent's file descriptors. */
async function filterProcesses(
  config: TrackedProcessConfig,
  pids: readonly string[],
  read: ReadWords,
): Promise<string[]> {
  const matching: string[] = [];
  for (const pid of pids) if (matchesProcess(config, await read(pid, config.fullCommand === true))) matching.push(pid);
  return matching;
}

function describeCount({ pids: { length } }: WatchedProcess): string {
  if (length === 0) return 'no matching process is running';
  return length === 1 ? '1 matching process is running' : `${length} matching processes are running`;
}

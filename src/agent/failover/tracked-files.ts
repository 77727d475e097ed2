/**
 * Watches the files that VRRP instances track. A file tracker is down while its file exists. inotify(7) reports changes
 * in the parent folder. Polling covers what inotify misses: a folder that is created later or replaced, and a symlink
 * whose target appears or disappears.
 */

import type { FSWatcher } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Runtime } from '../runtime/runtime.ts';
import type { TrackerState } from '../vrrp/protocol/tracked-state.ts';

const POLL_INTERVAL_MS = 5_000;
/** Errors of stat(2) that mean that the file does not exist. */
const NOT_FOUND_CODES: readonly string[] = ['ENOENT', 'ENOTDIR'];

export interface TrackedFilesOptions extends Runtime {
  readonly onChange: () => void;
}

interface WatchedFile {
  readonly path: string;
  state: TrackerState;
  /** Why stat(2) has failed. */
  problem: string | null;
  watcher?: FSWatcher | undefined;
  /** Identity of the watched folder: device, inode and creation time. */
  folder?: string | undefined;
  isChecking: boolean;
  /** Set if another check was requested while one was running. */
  isStale: boolean;
}

export class TrackedFiles {
  readonly #options: TrackedFilesOptions;
  readonly #watched = new Map<string, WatchedFile>();
  #cancelTimer: () => void = () => {};

  constructor(options: TrackedFilesOptions) {
    this.#options = options;
  }

  /** Sets the tracked paths. Paths that were already tracked keep their state. */
  configure(paths: readonly string[]): void {
    for (const [path, watched] of this.#watched) {
      if (paths.includes(path)) continue;
      this.#watched.delete(path);
      this.#unwatchFolder(watched);
    }
    for (const path of paths) {
      if (this.#watched.has(path)) continue;
      const watched: WatchedFile = { path, state: 'unknown', problem: null, isChecking: false, isStale: false };
      this.#watched.set(path, watched);
      void this.#check(watched);
    }
    this.#schedulePoll();
  }

  states(): Record<string, TrackerState> {
    return Object.fromEntries([...this.#watched].map(([path, { state }]) => [path, state]));
  }

  getProblem(path: string): string | null {
    return this.#watched.get(path)?.problem ?? null;
  }

  #schedulePoll(): void {
    this.#cancelTimer();
    if (this.#watched.size === 0) return;
    const { clock } = this.#options;
    this.#cancelTimer = clock.setTimer(clock.now() + POLL_INTERVAL_MS, () => {
      for (const watched of this.#watched.values()) void this.#check(watched);
      this.#schedulePoll();
    });
  }

  /** Only one check of a file runs at a time, so that checks do not accumulate on a file system that hangs. */
  async #check(watched: WatchedFile): Promise<void> {
    watched.isStale = true;
    if (watched.isChecking) return;
    watched.isChecking = true;
    while (watched.isStale && this.#watched.get(watched.path) === watched) {
      watched.isStale = false;
      // Start watching the folder before calling stat, so that a change between these two steps is not missed.
      await this.#watchFolder(watched);
      const found = await statFile(this.#options, watched.path);
      if (this.#watched.get(watched.path) !== watched) break;
      this.#updateState(watched, found);
    }
    watched.isChecking = false;
  }

  /** Watches the parent folder if it exists, and the new one if it was replaced. */
  async #watchFolder(watched: WatchedFile): Promise<void> {
    const path = dirname(watched.path);
    const found = await this.#options.fs.promises.stat(path).catch(() => undefined);
    const folder = found === undefined ? undefined : `${found.dev}:${found.ino}:${found.birthtimeMs}`;
    if (folder === watched.folder || this.#watched.get(watched.path) !== watched) return;
    this.#unwatchFolder(watched);
    watched.folder = folder;
    if (folder === undefined) return;
    try {
      const name = basename(watched.path);
      watched.watcher = this.#options.fs.watch(path, { persistent: false }, (_event, changed) => {
        // The folder itself was removed, and a new one may reuse its inode number.
        if (changed === basename(path)) this.#unwatchFolder(watched);
        if (changed === name || changed === basename(path)) void this.#check(watched);
      });
      watched.watcher.on('error', () => this.#unwatchFolder(watched));
    } catch (error) {
      const { message } = error as Error;
      const warning = `cannot watch ${path}: ${message}; polling every ${POLL_INTERVAL_MS / 1000} s instead`;
      this.#options.journal.log('warning', 'tracker.file_watch_failed', warning, { file: watched.path });
    }
  }

  /** The next check starts a new watcher. */
  #unwatchFolder(watched: WatchedFile): void {
    watched.watcher?.close();
    watched.watcher = undefined;
    watched.folder = undefined;
  }

  #updateState(watched: WatchedFile, { state, problem }: FileStatus): void {
    const { journal, onChange } = this.#options;
    const { path, state: before } = watched;
    const fields = { file: path };
    if (problem !== null && problem !== watched.problem)
      journal.log('warning', 'tracker.file_check_failed', `cannot check tracked file ${path}: ${problem}`, fields);
    watched.problem = problem;
    // Keep the previous state if stat failed.
    if (state === null || state === before) return;
    watched.state = state;
    if (state === 'down')
      journal.log('warning', 'tracker.file_down', `tracked file ${path} exists, so its tracker is down`, fields);
    else if (before === 'down')
      journal.log('notice', 'tracker.file_up', `tracked file ${path} was removed, so its tracker is up`, fields);
    onChange();
  }
}

interface FileStatus {
  readonly state: 'up' | 'down' | null;
  readonly problem: string | null;
}

async function statFile({ fs }: Runtime, path: string): Promise<FileStatus> {
  try {
    await fs.promises.stat(path);
    return { state: 'down', problem: null };
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    return NOT_FOUND_CODES.includes(code) ? { state: 'up', problem: null } : { state: null, problem: message };
  }
}

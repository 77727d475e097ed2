/**
 * The run history on the controller: one NDJSON file per run, for the last 200 runs. Events are written immediately, so
 * the file of a killed run is complete up to that point. A write error never fails the run.
 */

import { closeSync, mkdirSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getStateFolder } from '../../state-folder.ts';
import { getSystem } from '../../system.ts';
import type { RunEvent } from './progress-event.ts';

const MAX_HISTORY_FILES = 200;
/**
 * The maximum length of the cluster or playbook name in a history file name. The limit is needed because file names can
 * have at most 255 bytes.
 */
const MAX_NAME_LENGTH = 100;
const HISTORY_FILE_PATTERN = /^\d{8}T\d{9}Z-.*\.ndjson$/;

export interface RunHeader {
  /** The name of the cluster. For a playbook run, this field names the playbook instead. */
  readonly cluster: string;
  /** A description of what the run does, such as `apply of shop`. */
  readonly why: string;
  /** The user who started the run, as user@machine. */
  readonly who: string;
  readonly hosts: readonly string[];
}

export interface RunHistoryWriter {
  write(event: RunEvent | { readonly type: 'end'; readonly ended: string }): void;
  close(): void;
}

/** Returns the history folder, under the state directory of the XDG Base Directory Specification. */
export function getRunHistoryFolder(env: Readonly<Record<string, string | undefined>> = getSystem().env): string {
  return join(getStateFolder(env), 'runs');
}

export function openRunHistory(
  header: RunHeader,
  folder = getRunHistoryFolder(),
  now: () => Date = () => new Date(),
): RunHistoryWriter {
  let file: number | null = null;
  const write = (entry: object): void => {
    if (file === null) return;
    try {
      writeSync(file, `${JSON.stringify({ at: now().toISOString(), ...entry })}\n`);
    } catch {
      file = null; // The disk may be full. Keep what was written and stop.
    }
  };
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    prune(folder);
    const at = now().toISOString().replaceAll(/[-:.]/g, '');
    file = openSync(
      join(folder, `${at}-${process.pid}-${header.cluster.replaceAll(/[^\w.-]/g, '_').slice(-MAX_NAME_LENGTH)}.ndjson`),
      'a',
      0o600,
    );
  } catch {
    // The history file could not be created, for example because the home directory is read-only or missing. Continue
    // without the file.
  }
  write({ type: 'begin', schema: 1, ...header });
  return {
    write,
    close() {
      if (file !== null) closeSync(file);
      file = null;
    },
  };
}

function prune(folder: string): void {
  const files = readdirSync(folder).filter((name) => HISTORY_FILE_PATTERN.test(name));
  for (const name of files.sort().slice(0, Math.max(0, files.length - MAX_HISTORY_FILES + 1)))
    rmSync(join(folder, name), { force: true });
}

/**
 * Returns the hosts that failed in the cluster's latest run, and the hosts that were still being changed if that run
 * was killed. Returns null if the history has no run for the cluster.
 */
export async function findLastFailedHosts(cluster: string, folder = getRunHistoryFolder()): Promise<string[] | null> {
  const files = (await readdir(folder).catch(() => [])).filter((name) => HISTORY_FILE_PATTERN.test(name)).sort();
  for (const name of files.reverse()) {
    const entries = (await readFile(join(folder, name), 'utf8').catch(() => '')).split('\n').flatMap(parseEntry);
    if (entries[0]?.type === 'begin' && entries[0].cluster === cluster) return findFailedHosts(entries);
  }
  return null;
}

interface Entry {
  readonly type?: unknown;
  readonly cluster?: unknown;
  readonly host?: unknown;
}

/** Parses one line of a history file. Returns an empty list for a truncated line. */
function parseEntry(line: string): Entry[] {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? [value] : [];
  } catch {
    return [];
  }
}

function findFailedHosts(entries: readonly Entry[]): string[] {
  const failed = new Set<string>();
  const busy = new Set<string>();
  for (const { type, host } of entries) {
    if (type === 'end') busy.clear();
    if (typeof host !== 'string') continue;
    if (type === 'failed') failed.add(host);
    if (type === 'doing') busy.add(host);
    if (type === 'changed') busy.delete(host);
  }
  return [...new Set([...failed, ...busy])];
}

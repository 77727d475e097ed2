/**
 * The run log: commands write their progress to it, and `lvsctl top` reads it. Each run is one NDJSON file in
 * $XDG_STATE_HOME/lvsctl/runs. Only the command name is stored, because arguments may contain secrets. I/O errors are
 * ignored.
 */

import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { getStateFolder } from '../state-folder.ts';

export interface RunEvent {
  /** Epoch ms. */
  readonly at: number;
  /** null for an event about the whole run. */
  readonly host: string | null;
  readonly what: string;
  /** The host's final status, or null while it is in progress. */
  readonly finish: string | null;
}

export interface RunRecord {
  /** Start time and process ID, such as `1766118000000-4711`. */
  readonly id: string;
  readonly command: string;
  readonly events: readonly RunEvent[];
  readonly isRunning: boolean;
}

/** Older run logs are deleted. */
const MAX_RUNS = 30;

let logFile: string | null = null;
const lastEventByHost = new Map<string, Omit<RunEvent, 'at'>>();

/**
 * Only the built program writes the log. Code that runs from source is a test, and must not appear in the operator's
 * runs.
 */
export function logRun(event: Omit<RunEvent, 'at'>): void {
  if (process.env['LVSCTL_VERSION'] === undefined) return;
  try {
    logFile ??= createLogFile();
    if (event.host !== null) lastEventByHost.set(event.host, event);
    appendFileSync(logFile, `${JSON.stringify({ at: Date.now(), ...event })}\n`, { mode: 0o600 });
  } catch {
    // A full disk must not stop an apply.
  }
}

function createLogFile(): string {
  const folder = join(getStateFolder(), 'runs');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const old of readdirSync(folder).toSorted().slice(0, -MAX_RUNS)) rmSync(join(folder, old), { force: true });
  const command = process.argv.slice(2).find((word) => /^[a-z]+$/.test(word)) ?? 'lvsctl';
  process.once('exit', finishAll);
  return join(folder, `${Date.now()}-${process.pid}-${command}.ndjson`);
}

/** Not every command reports the end of each host. On a successful exit, mark the unfinished hosts as good. */
function finishAll(exitCode: number): void {
  if (exitCode !== 0) return;
  for (const event of lastEventByHost.values()) if (event.finish === null) logRun({ ...event, finish: 'good' });
}

/** Returns the logged runs, newest first. */
export function readRuns(): RunRecord[] {
  const folder = join(getStateFolder(), 'runs');
  try {
    const names = readdirSync(folder).toSorted().toReversed();
    return names.flatMap((name) => {
      const [, id, pid, command] = /^(\d+-(\d+))-([a-z]+)\.ndjson$/.exec(name) ?? [];
      if (id === undefined || command === undefined) return [];
      return [{ id, command, events: readEvents(join(folder, name)), isRunning: isAlive(Number(pid)) }];
    });
  } catch {
    return [];
  }
}

/** Skips a partly written line; the next read picks it up. */
function readEvents(file: string): RunEvent[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((line) => {
      try {
        return [JSON.parse(line) as RunEvent];
      } catch {
        return [];
      }
    });
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

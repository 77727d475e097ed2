/**
 * Writes and reads the run log, in which commands store their progress for `lvsctl top`. Each run of a command has one
 * NDJSON file in $XDG_STATE_HOME/lvsctl/runs. The command name is stored without its arguments, because arguments may
 * contain secrets. I/O errors are ignored.
 */

import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { getStateFolder } from '../state-folder.ts';

export interface RunEvent {
  /** The time of the event, in milliseconds since the Unix epoch. */
  readonly at: number;
  /** The host name, or null for an event about the whole run. */
  readonly host: string | null;
  readonly what: string;
  /** The host's final status, or null while the work on the host is in progress. */
  readonly finish: string | null;
}

export interface RunRecord {
  /** The run ID, which consists of the start time and the process ID, such as `1766118000000-4711`. */
  readonly id: string;
  readonly command: string;
  readonly events: readonly RunEvent[];
  readonly isRunning: boolean;
}

/** The number of run logs to keep. Older logs are deleted. */
const MAX_RUNS = 30;

let logFile: string | null = null;
const lastEventByHost = new Map<string, Omit<RunEvent, 'at'>>();

/** Only a bundled build logs, which keeps the tests out of the history that `lvsctl top` shows. */
export function logRun(event: Omit<RunEvent, 'at'>): void {
  if (process.env['LVSCTL_VERSION'] === undefined) return;
  try {
    logFile ??= createLogFile();
    if (event.host !== null) lastEventByHost.set(event.host, event);
    appendFileSync(logFile, `${JSON.stringify({ at: Date.now(), ...event })}\n`, { mode: 0o600 });
  } catch {
    // Ignore write errors: a full disk must not stop `lvsctl apply`.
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

/** Some commands do not report each host, so after a success all unfinished hosts count as successful. */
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

/** A partly written line is skipped until it is complete. */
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

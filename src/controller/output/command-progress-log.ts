/**
 * Writes and reads the run log, in which commands store their progress for `lvsctl top`. Each run of a command has one
 * NDJSON file in $XDG_STATE_HOME/lvsctl/runs. The command name is stored without its arguments, because arguments may
 * contain secrets. I/O errors are ignored.
 */

import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { RunEvent } from '../../model/status/run-summary.ts';
import { getStateFolder } from '../state-folder.ts';

export interface RunRecord {
  /** The start time and the process ID, such as `1766118000000-4711`. */
  readonly id: string;
  readonly command: string;
  /** `host` is null in an event about the whole run, and `finish` is null while the work is in progress. */
  readonly events: readonly RunEvent[];
  readonly isRunning: boolean;
}

/** The number of run logs to keep. Older logs are deleted. */
const MAX_RUNS = 30;

let own: { readonly id: string; readonly command: string; failure?: string; file?: string } | null = null;
const lastEventByHost = new Map<string, RunEvent>();

/** Only a bundled build logs, which keeps the tests out of the history that `lvsctl top` shows. */
export function logRun(event: Omit<RunEvent, 'at'>): void {
  if (process.env['LVSCTL_VERSION'] === undefined) return;
  if (own === null) {
    const command = process.argv.slice(2).find((word) => /^[a-z]+$/.test(word)) ?? 'lvsctl';
    own = { id: `${Date.now()}-${process.pid}`, command };
    process.once('exit', finishAll);
  }
  const timed = { at: Date.now(), ...event };
  if (event.host !== null) lastEventByHost.set(event.host, timed);
  try {
    own.file ??= createLogFile(`${own.id}-${own.command}.ndjson`);
    appendFileSync(own.file, `${JSON.stringify(timed)}\n`, { mode: 0o600 });
  } catch {
    // Ignore write errors: a full disk must not stop `lvsctl apply`.
  }
}

/** Gives the cause that the log ends with if the command fails. */
export function noteRunFailure(message: string): void {
  if (own !== null) own.failure = message;
}

/** Returns the run of this process with the latest event of each host, or null if it has logged nothing. */
export function getOwnRun(): (Omit<RunRecord, 'isRunning'> & { readonly failure?: string }) | null {
  return own && { ...own, events: [...lastEventByHost.values()] };
}

function createLogFile(name: string): string {
  const folder = join(getStateFolder(), 'runs');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const old of readdirSync(folder).toSorted().slice(0, -MAX_RUNS)) rmSync(join(folder, old), { force: true });
  return join(folder, name);
}

/** Some commands do not report each host, so after a success all unfinished hosts count as successful. */
function finishAll(exitCode: number): void {
  if (exitCode !== 0) logRun({ host: null, what: own?.failure ?? `exit code ${exitCode}`, finish: 'bad' });
  else
    for (const { host, what, finish } of lastEventByHost.values()) if (!finish) logRun({ host, what, finish: 'good' });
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

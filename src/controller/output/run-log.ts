/**
 * What commands are doing on this machine, told by their progress and read by `lvsctl top`: a file a run, a line an event, in
 * $XDG_STATE_HOME/lvsctl/runs. Of arguments only the command's name is kept: the others may hold secrets. Nothing here ever fails.
 */
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

export interface RunEvent {
  /** Epoch ms. */
  readonly at: number;
  /** null: of the run as a whole. */
  readonly host: string | null;
  readonly what: string;
  /** null: it goes on. */
  readonly finish: string | null;
}

export interface RunRecord {
  /** `1766118000000-4711`: when it began, and its process. */
  readonly id: string;
  readonly command: string;
  readonly events: readonly RunEvent[];
  readonly isRunning: boolean;
}

/** Runs that are kept. */
const MAX_RUNS = 30;

export function getStateFolder(environment: NodeJS.ProcessEnv = process.env): string {
  return join(environment['XDG_STATE_HOME'] || join(homedir(), '.local/state'), 'lvsctl');
}

let logFile: string | null = null;
/** The last word of each host in this run. */
const lastEventByHost = new Map<string, Omit<RunEvent, 'at'>>();

/** By the built program only: what runs from sources is a test, and no run of anybody's. */
export function logRun(event: Omit<RunEvent, 'at'>): void {
  if (process.env['LVSCTL_VERSION'] === undefined) return;
  try {
    logFile ??= createLogFile();
    if (event.host !== null) lastEventByHost.set(event.host, event);
    appendFileSync(logFile, `${JSON.stringify({ at: Date.now(), ...event })}\n`, { mode: 0o600 });
  } catch {
    // a full disk is no reason to stop an apply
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

/** Not every command tells the end of each host: when it ends well, none of them was broken off. */
function finishAll(exitCode: number): void {
  if (exitCode !== 0) return;
  for (const event of lastEventByHost.values()) if (event.finish === null) logRun({ ...event, finish: 'good' });
}

/** The newest first. */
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

/** A line that is being written just now is read the next time. */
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

/**
 * Reads and writes one of the agent's state files without losing data. An unreadable file is set aside before anything
 * replaces it, and its valid entries are still used. A value that cannot be written, for example because the disk is
 * full, raises an alarm and is written as soon as possible.
 */

import { hostFinding } from '../../model/finding.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import { type FileSystem, readJson, writeJson, writeParts } from './json-file.ts';
import type { Runtime } from './runtime.ts';
import { setAside } from './set-aside-files.ts';
import { type RecoveredState, recoverEntries, type StateFormat, withUnknownFields } from './state-format.ts';

const WRITE_RETRY_MS = 1_000;

export interface StateFileOptions<T> extends StateFormat<T> {
  readonly path: string;
  /** What happens without the content of the file. It completes the sentence "…, so …". */
  readonly consequence: string;
  /** @default 'agent.state_read_failed' */
  readonly readFailedCode?: EventCode;
  /** @default 'agent.state_write_failed' */
  readonly writeFailedCode?: EventCode;
  /** Returns the text of a large value in parts. */
  serialize?(value: T): readonly Uint8Array[];
  /** Called when a value that could not be written at first has reached the disk. */
  readonly onSavedLate?: () => void;
}

/** Reads the valid part of a state file, and changes nothing. A missing file has no value and no problem. */
export function readStateFile<T>(fs: FileSystem, path: string, format: StateFormat<T>): RecoveredState<T> {
  try {
    const content = readJson(fs, path);
    return content === undefined ? { value: undefined, problem: null } : recoverEntries(format, content);
  } catch (error) {
    return { value: undefined, problem: (error as Error).message };
  }
}

export class StateFile<T> {
  readonly #options: StateFileOptions<T> & Pick<Runtime, 'clock' | 'fs' | 'journal'>;
  /** The content that was last read or written. It is kept only if the format preserves unknown fields. */
  #stored: T | undefined;
  #readProblem: string | null = null;
  /** True while the file is unreadable and has no second name yet. Nothing may replace it during that time. */
  #mustSetAside = false;
  #writeProblem: string | null = null;
  #cancelRetry = (): void => {};

  constructor({ clock, fs, journal }: Runtime, options: StateFileOptions<T>) {
    this.#options = { ...options, clock, fs, journal };
  }

  /** Why the last read did not return the whole file, or null. */
  get readProblem(): string | null {
    return this.#readProblem;
  }

  /** Why the last value is only in memory, or null if it is on disk. */
  get writeProblem(): string | null {
    return this.#writeProblem;
  }

  /** Returns the valid entries of the file, or undefined if the file is missing or nothing in it is valid. */
  read(): T | undefined {
    const { fs, path, journal, consequence, readFailedCode = 'agent.state_read_failed' } = this.#options;
    const { value, problem } = readStateFile(fs, path, this.#options);
    this.#stored = this.#options.entryFields && value;
    this.#readProblem = problem;
    if (problem === null) return value;
    const what = value === undefined ? path : `some entries of ${path}`;
    const message = `cannot read ${what}, so ${consequence}: ${problem}; ${this.#trySetAside()}`;
    journal.log('error', readFailedCode, message, { path });
    if (value !== undefined) this.write(value);
    else if (this.#options.entryDepth !== undefined) this.#removeSetAsideFile();
    return value;
  }

  /** Like `writeOrThrow`, but after a failure an alarm is raised and the write is repeated until it succeeds. */
  write(value: T | undefined): void {
    try {
      this.writeOrThrow(value);
    } catch (error) {
      this.#reportWriteProblem((error as Error).message);
      this.#cancelRetry();
      const { clock } = this.#options;
      this.#cancelRetry = clock.setTimer(clock.now() + WRITE_RETRY_MS, () => this.#retry(value));
    }
  }

  /**
   * Writes a value that must not take effect unless it is on disk.
   * @param value - undefined removes the file
   * @throws the I/O error
   */
  writeOrThrow(value: T | undefined): void {
    const { fs, path, journal } = this.#options;
    if (this.#mustSetAside) this.#setAside();
    const content = value === undefined ? undefined : withUnknownFields(this.#options, this.#stored, value);
    if (content === undefined) fs.rmSync(path, { force: true });
    else if (this.#options.serialize) writeParts(fs, path, this.#options.serialize(content));
    else writeJson(fs, path, content);
    this.#stored = this.#options.entryFields && content;
    this.#cancelRetry();
    if (this.#writeProblem === null) return;
    this.#writeProblem = null;
    journal.setAlarm(path, null);
    journal.log('notice', 'agent.state_write_recovered', `${path} is saved on disk again`, { path });
  }

  #retry(value: T | undefined): void {
    this.write(value);
    if (this.#writeProblem === null) this.#options.onSavedLate?.();
  }

  #reportWriteProblem(cause: string): void {
    const { path, journal, writeFailedCode = 'agent.state_write_failed' } = this.#options;
    const message = `cannot write ${path}: ${cause}; the changes are in effect, but are lost if the agent restarts before it can save them`;
    if (this.#writeProblem === null) journal.log('error', writeFailedCode, message, { path });
    this.#writeProblem = cause;
    journal.setAlarm(path, hostFinding('agent.state_file', message));
  }

  /** @returns the outcome, as part of a log message */
  #trySetAside(): string {
    const { path, journal } = this.#options;
    this.#mustSetAside = true;
    try {
      return `the original is kept as ${this.#setAside()}`;
    } catch (error) {
      const outcome = `it cannot be set aside (${(error as Error).message})`;
      journal.setAlarm(
        `${path} unreadable`,
        hostFinding('agent.state_file', `the state file ${path} is unreadable, and ${outcome}`),
      );
      return outcome;
    }
  }

  #setAside(): string {
    const { fs, path, journal } = this.#options;
    let copy = path;
    try {
      copy = setAside(fs, path);
    } catch (error) {
      // After a failed attempt, an operator may have moved the file away.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
    this.#mustSetAside = false;
    journal.setAlarm(`${path} unreadable`, null);
    return copy;
  }

  /** Removes the old name of a file that was set aside, so that the next start does not report the file again. */
  #removeSetAsideFile(): void {
    try {
      this.writeOrThrow(undefined);
    } catch {
      // The file stays where it is. The log message and the alarm already name it.
    }
  }
}

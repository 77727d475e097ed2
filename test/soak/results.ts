/** Keeps the latest result of each file of the soak, outside the checkout. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getStateFolder } from '../../src/controller/state-folder.ts';
import type { Summary } from '../summary.ts';
import { readSource } from './source.ts';

export type State = 'passed' | 'failed' | 'left out' | 'not run';

export interface Result {
  readonly name: string;
  readonly state: State;
  /** How long the latest run took, on any source. Null if the file has never run here. */
  readonly seconds: number | null;
  /** Null unless the file has run on this source. */
  readonly summary: Summary | null;
}

export class SoakResults {
  readonly #root: string;
  readonly #folder: string;
  /** The source at the start, which is the source of the build. */
  readonly #sourceOf: (name: string) => string;

  constructor(root: string, folder = join(getStateFolder(), 'soak')) {
    this.#root = root;
    this.#folder = folder;
    this.#sourceOf = readSource(root);
  }

  read(name: string): Result {
    const path = this.#getPath(name);
    const { source, seconds = null, summary } = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {};
    if (source !== this.#sourceOf(name)) return { name, state: 'not run', seconds, summary: null };
    return { name, state: toState(summary), seconds, summary };
  }

  /** Keeps nothing if the source of the file has changed since the start. */
  save(name: string, summary: Summary, seconds: number): void {
    const source = this.#sourceOf(name);
    if (readSource(this.#root)(name) !== source) return;
    const temporary = `${this.#getPath(name)}.${process.pid}`;
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(temporary, JSON.stringify({ source, seconds, summary }), { flush: true });
    renameSync(temporary, this.#getPath(name));
  }

  #getPath(name: string): string {
    return join(this.#folder, `${encodeURIComponent(name)}.json`);
  }
}

function toState(summary: Summary): State {
  if (summary.failed.length > 0) return 'failed';
  return summary.leftOut.length > 0 ? 'left out' : 'passed';
}

/** Lists each file by its state. The quick files that have passed or not run are only counted, because they are many. */
export function formatResults(results: readonly Result[], isSlow: (name: string) => boolean): string[] {
  const states: State[] = ['passed', 'not run', 'left out', 'failed'];
  const lines = states.flatMap((state) => {
    const all = results.filter((result) => result.state === state);
    const listed = all.filter(({ name }) => isSlow(name) || state === 'failed' || state === 'left out');
    const rows = listed.map(({ name, seconds }) => {
      const time = seconds === null ? '' : `${seconds.toFixed(0)} s`;
      return `${state.padEnd(8)} ${time.padStart(6)}  ${name}`;
    });
    const others = all.length - listed.length;
    return others === 0 ? rows : [...rows, `${state.padEnd(16)} ${others} quick files`];
  });
  const counts = states.map((state) => `${results.filter((result) => result.state === state).length} ${state}`);
  return [...lines, `Files: ${counts.join(', ')}`];
}

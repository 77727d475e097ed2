/**
 * Kernel settings that are changed for a while and put back afterwards. What they were before is kept on disk, so that an agent
 * that dies in between puts them back, too.
 */
import type { Sysctls } from '../kernel/sysctls.ts';
import type { Journal } from '../runtime/journal.ts';
import { readJson, writeJson } from '../runtime/json-file.ts';
import { accept, object, record, text } from '../runtime/validator.ts';

interface Lent {
  readonly before: string;
  readonly now: string;
}

type Settings = Readonly<Record<string, string>>;

const lentShape = record(object({ before: text, now: text }));

/** lvsctl reads a host's sysctls first and its agent's state afterwards: what is given back in between must not look like drift. */
const TOLD_AFTER_MS = 10_000;

export class LentSysctls {
  readonly #sysctls: Sysctls;
  readonly #journal: Journal;
  readonly #path: string;
  readonly #lasting: (name: string) => string | undefined;
  #lent: Readonly<Record<string, Lent>>;
  /** What a former process wanted, until this one says something of it. */
  readonly #inherited: Map<string, string>;
  #wanted: Settings = {};
  /** Of each piece of work that is under way. */
  readonly #passing: Settings[] = [];
  readonly #givenBack = new Map<string, { readonly lent: Lent; readonly atMs: number }>();
  /** The last failure: it may come again every second. */
  #told = '';

  /** @param lasting - what the topology says of a setting: it may come to want for good what was lent */
  constructor(sysctls: Sysctls, journal: Journal, path: string, lasting: (name: string) => string | undefined) {
    this.#lasting = lasting;
    this.#sysctls = sysctls;
    this.#journal = journal;
    this.#path = path;
    this.#lent = readLent(path, journal);
    this.#inherited = new Map(Object.entries(this.#lent).map(([name, { now }]) => [name, now]));
  }

  /** What is set for a while, or was until a moment ago, by name. */
  get all(): Readonly<Record<string, Lent>> {
    const recent = [...this.#givenBack].filter(([, { atMs }]) => performance.now() - atMs < TOLD_AFTER_MS);
    return { ...Object.fromEntries(recent.map(([name, { lent }]) => [name, lent])), ...this.#lent };
  }

  /** Makes exactly these differ from what they were; a setting that somebody else has given a third value is left to him. */
  settle(wanted: Settings): void {
    this.#inherited.clear();
    this.#wanted = wanted;
    this.#bringAbout();
  }

  /** These too, until what it returns is called, once. */
  lend(settings: Settings): () => void {
    for (const name of Object.keys(settings)) this.#inherited.delete(name);
    this.#passing.push(settings);
    this.#bringAbout();
    return () => {
      this.#passing.splice(this.#passing.indexOf(settings), 1);
      this.#bringAbout();
    };
  }

  /** These too, while the work lasts. */
  async during<T>(settings: Settings, work: () => Promise<T>): Promise<T> {
    const giveBack = this.lend(settings);
    try {
      return await work();
    } finally {
      giveBack();
    }
  }

  #bringAbout(): void {
    const wanted: Settings = Object.assign(Object.fromEntries(this.#inherited), this.#wanted, ...this.#passing);
    for (const [name, lent] of Object.entries(this.#lent)) {
      if (wanted[name] === lent.now) this.#renew(name, lent);
      else this.#giveBack(name, lent);
    }
    for (const [name, now] of Object.entries(wanted)) {
      if (this.#lent[name] !== undefined) continue;
      const before = this.#sysctls.read(name);
      if (before === undefined || before === now) continue;
      this.#keep({ ...this.#lent, [name]: { before, now } }); // before it is changed: a crash in between must not lose it
      this.#write(name, now);
    }
  }

  /** `sysctl --system` may have put it back too early; but what a former process wanted may be long over. */
  #renew(name: string, { before, now }: Lent): void {
    if (!this.#inherited.has(name) && this.#sysctls.read(name) === before) this.#write(name, now);
  }

  #giveBack(name: string, lent: Lent): void {
    if (this.#sysctls.read(name) === lent.now && this.#lasting(name) !== lent.now) {
      if (!this.#write(name, lent.before)) return;
      this.#givenBack.set(name, { lent, atMs: performance.now() });
    }
    const { [name]: _, ...rest } = this.#lent;
    this.#keep(rest);
  }

  #write(name: string, value: string): boolean {
    const error = this.#sysctls.write(name, value);
    if (error !== undefined && error.message !== this.#told) this.#journal.note('error', 'agent', error.message);
    this.#told = error?.message ?? '';
    return error === undefined;
  }

  #keep(lent: Readonly<Record<string, Lent>>): void {
    this.#lent = lent;
    try {
      writeJson(this.#path, lent);
    } catch (error) {
      this.#journal.note('error', 'agent', `${this.#path} cannot be written: ${(error as Error).message}`);
    }
  }
}

function readLent(path: string, journal: Journal): Readonly<Record<string, Lent>> {
  try {
    return accept(lentShape, readJson(path) ?? {}, 'sysctls');
  } catch (error) {
    journal.note('error', 'agent', `${path} is not readable and was passed over: ${(error as Error).message}`);
    return {};
  }
}

/** A playbook as values: everything is checked, files are read, and what blocks and imports give to their tasks is with the tasks. */
import type { Position } from '../../../model/config/problem.ts';
import type { Module } from './module.ts';

export interface SourcePosition extends Position {
  readonly file: string;
}

export type Variables = Readonly<Record<string, unknown>>;

/** An expression, or a truth that needs none. */
export interface Condition {
  readonly expression: string;
  readonly place: SourcePosition;
}

/** A keyword's value that may hold `{{ }}`. */
export type Templated = unknown;

/** What a task has from itself, its blocks, its imports and its play; the innermost wins, lists add up. */
export interface TaskSettings {
  readonly when: readonly Condition[];
  readonly tags: readonly string[];
  /** Outermost first. */
  readonly vars: readonly Variables[];
  readonly environment: readonly Templated[];
  readonly become: Templated;
  readonly becomeUser: Templated;
  readonly ignoreErrors: Templated;
  readonly ignoreUnreachable: Templated;
  readonly noLog: Templated;
  readonly checkMode: Templated;
  readonly diff: Templated;
  readonly delegateTo: Templated;
  readonly runOnce: Templated;
  readonly anyErrorsFatal: Templated;
}

export interface Loop {
  readonly over: Templated;
  /** with_items: lists inside of the list are opened. */
  readonly flat: boolean;
  readonly variable: string;
  readonly indexVariable: string | null;
  readonly label: Templated;
  readonly pauseSeconds: Templated;
  readonly place: SourcePosition;
}

interface PlayItemBase {
  readonly place: SourcePosition;
  readonly name: string | null;
  readonly settings: TaskSettings;
}

export interface Task extends PlayItemBase {
  readonly kind: 'task';
  /** As written. */
  readonly moduleName: string;
  readonly module: Module;
  readonly args: ReadonlyMap<string, WrittenArgument>;
  readonly loop: Loop | null;
  readonly register: string | null;
  readonly changedWhen: readonly Condition[] | null;
  readonly failedWhen: readonly Condition[] | null;
  readonly until: readonly Condition[] | null;
  readonly retries: Templated;
  readonly delaySeconds: Templated;
  readonly notify: readonly Templated[];
  /** Of handlers. */
  readonly listen: readonly string[];
}

export interface WrittenArgument {
  readonly value: unknown;
  readonly place: SourcePosition;
}

export interface Block extends PlayItemBase {
  readonly kind: 'block';
  readonly block: readonly PlayItem[];
  readonly rescue: readonly PlayItem[];
  readonly always: readonly PlayItem[];
}

/** include_tasks; import_tasks is resolved while reading. */
export interface Include extends PlayItemBase {
  readonly kind: 'include';
  readonly file: Templated;
  /** By path: every file that `file` may come to. */
  readonly files: ReadonlyMap<string, readonly PlayItem[]>;
  readonly loop: Loop | null;
}

/** What speaks to the engine itself. */
export interface Meta extends PlayItemBase {
  readonly kind: 'meta';
  readonly action: 'flush_handlers' | 'end_host' | 'end_play' | 'clear_host_errors' | 'noop' | 'reset_connection';
}

export type PlayItem = Task | Block | Include | Meta;

/** How many hosts at a time: a number, or a share of all. */
export type BatchSize = { readonly hosts: number } | { readonly share: number };

export interface Play {
  readonly place: SourcePosition;
  readonly name: string | null;
  /** A pattern, with `{{ }}` still in it. */
  readonly hosts: string;
  readonly hostsPlace: SourcePosition;
  readonly gatherFacts: Templated;
  readonly vars: Variables;
  readonly varsFiles: readonly VarsFile[];
  readonly prompts: readonly Prompt[];
  /** All hosts at once where it is empty; a text has `{{ }}` in it. */
  readonly serial: readonly (BatchSize | string)[];
  readonly maxFailPercentage: number | null;
  readonly forceHandlers: boolean;
  /** pre_tasks, tasks, post_tasks: handlers run behind each. */
  readonly sections: readonly (readonly PlayItem[])[];
  readonly handlers: readonly PlayItem[];
  readonly tags: readonly string[];
}

export interface VarsFile {
  readonly file: Templated;
  readonly files: ReadonlyMap<string, Variables>;
  readonly place: SourcePosition;
}

export interface Prompt {
  readonly name: string;
  readonly question: string;
  readonly isPrivate: boolean;
  readonly defaultAnswer: string | null;
}

export interface Playbook {
  readonly file: string;
  readonly plays: readonly Play[];
  /** Every text that was read, to see which facts are spoken of. */
  readonly texts: readonly string[];
}

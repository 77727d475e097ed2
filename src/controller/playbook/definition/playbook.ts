/**
 * The parsed and validated playbook. All included files are loaded, and tasks carry the settings inherited from blocks
 * and imports.
 */

import type { Position } from '../../../model/config/validation-problem.ts';
import type { BatchSize } from '../../steps/run/batch-size.ts';
import type { Module } from './module.ts';

export interface SourcePosition extends Position {
  readonly file: string;
}

export type Variables = Readonly<Record<string, unknown>>;

/** A condition, such as `when`. Constants such as `true` are also stored as expressions. */
export interface Condition {
  readonly expression: string;
  readonly place: SourcePosition;
}

/** The value of a keyword, which may contain unexpanded `{{ }}` templates. */
export type Templated = unknown;

/**
 * The keywords that a task sets or inherits from its blocks, imports and play. If several levels set a keyword, the
 * level closest to the task takes precedence, but lists are concatenated.
 */
export interface TaskSettings {
  readonly when: readonly Condition[];
  readonly tags: readonly string[];
  /** The variables of the task and its enclosing blocks and imports, outermost first. */
  readonly vars: readonly Variables[];
  readonly environment: readonly Templated[];
  readonly become: Templated;
  readonly becomeUser: Templated;
  readonly remoteUser: Templated;
  readonly connection: Templated;
  readonly ignoreErrors: Templated;
  readonly ignoreUnreachable: Templated;
  readonly noLog: Templated;
  readonly checkMode: Templated;
  readonly diff: Templated;
  readonly delegateTo: Templated;
  readonly runOnce: Templated;
  readonly anyErrorsFatal: Templated;
}

/** The supported values of `connection` and `ansible_connection`. */
export const CONNECTION_TYPES = /^(?:ansible\.builtin\.)?(?:local|ssh|smart|paramiko|paramiko_ssh)$/;

export const LOOP_KEYWORDS = ['loop', 'with_items', 'with_list', 'with_dict'] as const;

export interface Loop {
  readonly over: Templated;
  readonly keyword: (typeof LOOP_KEYWORDS)[number];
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
  /** The module name as written in the playbook. */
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
  /**
   * The names in a handler's `listen` keyword. Notifying any of these names also triggers the handler. Ordinary tasks
   * do not use this field.
   */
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

/**
 * An `include_tasks` entry. There is no such interface for `import_tasks`, because the parser inserts the imported
 * tasks directly.
 */
export interface Include extends PlayItemBase {
  readonly kind: 'include';
  readonly file: Templated;
  /**
   * The tasks of each file that may be included, keyed by path. If the file name is a template, all files that could
   * match it are parsed in advance.
   */
  readonly files: ReadonlyMap<string, readonly PlayItem[]>;
  /** The `vars` of the entry itself. In the included tasks, they override all variables except those from -e. */
  readonly parameters: Variables;
  readonly loop: Loop | null;
}

/** A `meta` task, which controls the engine instead of running a module. */
export interface Meta extends PlayItemBase {
  readonly kind: 'meta';
  readonly action: 'flush_handlers' | 'end_host' | 'end_play' | 'clear_host_errors' | 'noop' | 'reset_connection';
}

export type PlayItem = Task | Block | Include | Meta;

export interface Play {
  readonly place: SourcePosition;
  readonly name: string | null;
  /** The pattern that selects the play's hosts. Templates in the pattern are not expanded yet. */
  readonly hosts: string;
  readonly hostsPlace: SourcePosition;
  readonly gatherFacts: Templated;
  readonly vars: Variables;
  readonly varsFiles: readonly VarsFile[];
  readonly prompts: readonly Prompt[];
  /**
   * The sizes of the batches of hosts that run the play one after another. An empty list means all hosts at once. A
   * string is an unexpanded template.
   */
  readonly serial: readonly (BatchSize | string)[];
  readonly maxFailPercentage: number | null;
  readonly forceHandlers: Templated;
  /** The play's three task lists: `pre_tasks`, `tasks` and `post_tasks`. Notified handlers run after each list. */
  readonly sections: readonly (readonly PlayItem[])[];
  readonly handlers: readonly PlayItem[];
  /** The keywords that the tasks of the play inherit. */
  readonly settings: TaskSettings;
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
  /**
   * The source text of every file that was read. The text is searched to detect whether the playbook uses Ansible
   * facts.
   */
  readonly texts: readonly string[];
}

/**
 * What a module of playbooks is: a table of arguments, and one of four ways to work.
 *
 * - **host**: arguments → the text of one step for sh on the host → a result. Both functions are pure; reading, comparing and
 *   writing are one step, which says whether it changed anything, and in check mode only looks. Several tasks share a round trip.
 * - **access**: needs the connection itself, such as a reboot.
 * - **controller**: works here, not on the host.
 * - **cluster**: works on the cluster of the topology, for all hosts of the task at once.
 *
 * A module's file stands in `modules/` and is listed in `registry.ts`; the engine does everything else: `{{ }}`, types, defaults,
 * loops, become, environment, retries, `stdout_lines`, no_log.
 */
import type { ShellText } from '../../transport/shell/sh-template.ts';
import type { StepResult } from '../../transport/shell/step.ts';
import type { TemplateOptions } from '../jinja/template-lexer.ts';
import type { ClusterOperations } from './cluster-operations.ts';
import type { ArgumentTable, ArgumentValues } from './module-argument.ts';

/** What `register` keeps; beside these whatever Ansible's module returns, by its names. */
export interface ModuleResult {
  readonly changed: boolean;
  readonly failed?: boolean;
  readonly skipped?: boolean;
  /** One sentence; where it failed, why. (debug: whatever was given.) */
  readonly msg?: unknown;
  /** What people see below the line of the host; not registered. */
  readonly shown?: unknown;
  readonly rc?: number;
  /** Of modules for the cluster: what the command of that name would have ended with. */
  readonly exit_code?: ModuleExitCode;
  /** The engine adds `stdout_lines` and `stderr_lines`. */
  readonly stdout?: string;
  readonly stderr?: string;
  /** Shown by --diff. */
  readonly diff?: FileDiff;
  /** Variables that the host has from now on. */
  readonly ansible_facts?: Readonly<Record<string, unknown>>;
  readonly [key: string]: unknown;
}

/** Policy, unreachable, bad input, lock, refused login. */
export const MODULE_EXIT_CODES = [3, 4, 5, 6, 7] as const;
export type ModuleExitCode = (typeof MODULE_EXIT_CODES)[number];

export interface FileDiff {
  readonly before: string;
  readonly after: string;
  /** What it is about: a path. */
  readonly name?: string;
}

/** A file on this machine that a task sends. */
export interface LocalFile {
  readonly path: string;
  /** null: it is no text. */
  readonly text: string | null;
  readonly base64: string;
  readonly mode: number;
  /** Of a folder, which is no text: all that is in it by its path from there, folders before what is in them. */
  readonly entries?: ReadonlyMap<string, LocalFile>;
}

interface ModuleDeclaration<Table extends ArgumentTable> {
  /** Ansible's short name; `ansible.builtin.NAME` is known by itself. */
  readonly name: string;
  /** Further names, with their collections: `ansible.posix.sysctl`. */
  readonly aliases?: readonly string[];
  readonly arguments: Table;
  /** The argument that takes the text of `NAME: text`, if there is one. */
  readonly freeForm?: keyof Table & string;
  /** The argument that names a template of this machine: it is checked before anything runs. */
  readonly template?: keyof Table & string;
  /** Whether arguments that are not in the table are taken, too (set_fact): `others` of the context. */
  readonly acceptsAnyArgument?: true;
  /** Done for the first host, and so for all. */
  readonly once?: true;
  /** What arguments cannot be together, as a sentence, from the names of those that were written; null: all is well. */
  readonly conflict?: (written: ReadonlySet<string>) => string | null;
}

export interface TaskContext {
  /** Only look, change nothing. */
  readonly check: boolean;
  /** Whether the difference is asked for. */
  readonly diff: boolean;
  /** With the variables of task and host. @throws TemplateError */
  readonly evaluate: (expression: string) => unknown;
  /** The text with its `{{ }}` and `{% %}` replaced. @throws TemplateError */
  readonly render: (template: string, options?: TemplateOptions) => string;
  /** Arguments beside the table's (`open`). */
  readonly others: Readonly<Record<string, unknown>>;
}

export interface HostContext extends TaskContext {
  /** A file that `files` named. */
  readonly file: (name: string) => LocalFile;
}

export interface HostModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'host';
  /** Files of this machine that the step needs; looked for beside the playbook, in `folder` (files, templates) first. */
  readonly files?: (args: ArgumentValues<Table>) => readonly { readonly name: string; readonly folder: string }[];
  /**
   * What it does is seen on its own host alone (a file, a setting): other hosts are not waited for before and after it, and
   * several such tasks share a round trip. Where it fails, its exit code must not be 0.
   */
  readonly hostLocal?: true;
  /**
   * Runs in a subshell of its own as the task's user, with nothing on stdin: may `exit`, `cd` and `set`. The functions of
   * host-functions.ts are there. Its exit code is no failure by itself: `result` decides.
   * A string instead: the task has failed with this sentence, and nothing is run.
   */
  readonly step: (args: ArgumentValues<Table>, context: HostContext) => ShellText | string;
  readonly result: (output: StepResult, args: ArgumentValues<Table>, context: HostContext) => ModuleResult;
  /** How long the step may take. @default 30 minutes */
  readonly timeoutMs?: (args: ArgumentValues<Table>) => number;
}

/** The connection of one host, for modules that end it or wait for it. */
export interface ConnectionContext extends TaskContext {
  /** Runs a text as root, with the functions of host-functions.ts. @throws when the connection is lost */
  readonly run: (text: ShellText, options?: { readonly timeoutMs?: number }) => Promise<StepResult>;
  /** Gives the connection up and makes a new one; one attempt. @throws when the host does not answer within the time. */
  readonly reconnect: (options: { readonly timeoutMs: number }) => Promise<void>;
  readonly pause: (ms: number) => Promise<void>;
  /** A clock that only goes forward. */
  readonly nowMs: () => number;
  /** A line that people see while it lasts. */
  readonly reportProgress: (text: string) => void;
}

export interface ConnectionModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'access';
  readonly run: (args: ArgumentValues<Table>, host: ConnectionContext) => Promise<ModuleResult>;
}

export interface ControllerContext extends TaskContext {
  readonly host: string;
  /** How many -v. */
  readonly verbosity: number;
  /** The value of an expression. @throws TemplateError, also for what is not there */
  readonly judge: (expression: string) => unknown;
  /** Asks whoever runs the playbook. */
  readonly ask: (question: string, isPrivate: boolean) => Promise<string | null>;
  /** Ends early, by an exception, when the run is given up. */
  readonly pause: (ms: number) => Promise<void>;
}

export interface ControllerModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'controller';
  readonly run: (args: ArgumentValues<Table>, context: ControllerContext) => ModuleResult | Promise<ModuleResult>;
}

/** What the modules of lvsctl itself work with: the cluster that the topology describes. All hosts of the task at once. */
export interface ClusterContext extends TaskContext {
  readonly hosts: readonly string[];
  readonly cluster: ClusterOperations;
}

export interface ClusterModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'cluster';
  /** One result a host. */
  readonly run: (args: ArgumentValues<Table>, context: ClusterContext) => Promise<ReadonlyMap<string, ModuleResult>>;
}

export type Module = HostModule | ConnectionModule | ControllerModule | ClusterModule;

/** These only lend the argument table's types to the functions beside it. */
export function defineHostModule<const Table extends ArgumentTable>(module: Omit<HostModule<Table>, 'kind'>): Module {
  return { kind: 'host', ...module } as unknown as Module;
}

export function defineConnectionModule<const Table extends ArgumentTable>(
  module: Omit<ConnectionModule<Table>, 'kind'>,
): Module {
  return { kind: 'access', ...module } as unknown as Module;
}

export function defineClusterModule<const Table extends ArgumentTable>(
  module: Omit<ClusterModule<Table>, 'kind'>,
): Module {
  return { kind: 'cluster', ...module } as unknown as Module;
}

export function defineControllerModule<const Table extends ArgumentTable>(
  module: Omit<ControllerModule<Table>, 'kind'>,
): Module {
  return { kind: 'controller', ...module } as unknown as Module;
}

/**
 * Defines playbook modules. A module has an argument table and is one of four kinds:
 *
 * - **host**: builds one sh step from the arguments, and a result from the step's output. Both functions are pure. The
 *   step reads, compares and writes, reports whether it changed anything, and only reads in check mode. Several tasks
 *   can share a round trip.
 * - **access**: controls the SSH connection itself, for example to reboot.
 * - **controller**: runs on the controller, not on the host.
 * - **cluster**: operates on the topology's cluster, for all hosts of the task at once.
 *
 * Each module has a file in `modules/` and is listed in `modules/module-registry.ts`. The engine handles everything
 * else: templates, types, defaults, loops, become, environment, retries, `stdout_lines` and no_log.
 *
 * `npm run docs` copies the header comment of a module's file, and the comments on its arguments, into the manual.
 */

import type { StepResult } from '../../transport/shell/script-step-types.ts';
import type { ShellText } from '../../transport/shell/sh-template.ts';
import type { TemplateOptions } from '../jinja/template-lexer.ts';
import type { ClusterOperations } from './cluster-operations.ts';
import type { ArgumentTable, ArgumentValues } from './module-argument.ts';
import type { ModuleResult } from './module-result.ts';

/** A file or directory on the controller that a task sends to a host. */
export interface LocalFile {
  readonly path: string;
  /** The content as text. Null for a binary file or a directory. */
  readonly text: string | null;
  readonly base64: string;
  readonly mode: number;
  /**
   * The entries of a directory, keyed by relative path. Each subdirectory comes before its contents. Not set for a
   * file.
   */
  readonly entries?: ReadonlyMap<string, LocalFile>;
}

interface ModuleDeclaration<Table extends ArgumentTable> {
  /** The module's short name, as in Ansible. The long form `ansible.builtin.NAME` is accepted automatically. */
  readonly name: string;
  /** Additional names of the module. Each name includes its Ansible collection, as in `ansible.posix.sysctl`. */
  readonly aliases?: readonly string[];
  readonly arguments: Table;
  /** The argument that receives the text of the free-form syntax `NAME: text`. */
  readonly freeForm?: keyof Table & string;
  /** The argument that names a local template file. The template is validated before the playbook runs. */
  readonly template?: keyof Table & string;
  /**
   * Set if the module accepts arguments that are not declared in `arguments`, as `set_fact` does. The module receives
   * these arguments in `extraArguments` of its context.
   */
  readonly acceptsAnyArgument?: true;
  /** Set if the module runs only for the first host. Its result then applies to all hosts. */
  readonly once?: true;
  /**
   * Checks whether the given arguments may be used together. Returns an error message, or null if the combination is
   * valid.
   */
  readonly conflict?: (written: ReadonlySet<string>) => string | null;
}

export interface TaskContext {
  /** Whether the task runs in check mode, in which it must change nothing. */
  readonly check: boolean;
  /** Whether the result should include a diff. */
  readonly diff: boolean;
  /** Evaluates an expression with the variables of the task and the host. @throws TemplateError */
  readonly evaluate: (expression: string) => unknown;
  /** Renders a template with the variables of the task and the host. @throws TemplateError */
  readonly render: (template: string, options?: TemplateOptions) => string;
  /**
   * The task's arguments that the module does not declare. Only modules with `acceptsAnyArgument` receive such
   * arguments.
   */
  readonly extraArguments: Readonly<Record<string, unknown>>;
}

export interface HostContext extends TaskContext {
  /** Returns one of the local files that the module requested through its `files` function. */
  readonly file: (name: string) => LocalFile;
}

export interface HostModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'host';
  /**
   * Lists the local files that the step needs. Each file is looked up next to the task's file and then next to the
   * playbook, each time first in the subdirectory `folder` (`files` or `templates`).
   */
  readonly files?: (args: ArgumentValues<Table>) => readonly { readonly name: string; readonly folder: string }[];
  /**
   * Set if the playbook module affects only the host that it runs on, for example by changing a file. Hosts then need
   * not wait for each other at this task, and several such tasks can share one SSH round trip. The module's script must
   * exit with a non-zero code on failure.
   */
  readonly hostLocal?: true;
  /**
   * Builds the shell script that performs the task on the host. To fail the task without running anything, return an
   * error message as a plain string.
   *
   * The script runs as the task's user, with empty stdin. It has its own subshell, so it may use `exit`, `cd` and
   * `set`. It may call the functions in shell-functions.ts. The module's `result` function decides whether a non-zero
   * exit code is a failure.
   */
  readonly step: (args: ArgumentValues<Table>, context: HostContext) => ShellText | string;
  readonly result: (output: StepResult, args: ArgumentValues<Table>, context: HostContext) => ModuleResult;
  /**
   * Returns the time limit for the module's shell script.
   * @default 30 minutes
   */
  readonly timeoutMs?: (args: ArgumentValues<Table>) => number;
}

/** Gives a module control over the connection to one host. Used by modules that close the connection or wait for it. */
export interface ConnectionContext extends TaskContext {
  /** Runs a script as root, with the functions of shell-functions.ts. @throws if the connection is lost */
  readonly run: (text: ShellText, options?: { readonly timeoutMs?: number }) => Promise<StepResult>;
  /**
   * Closes the connection and makes one attempt to open a new one. @throws if the host does not respond within the
   * timeout
   */
  readonly reconnect: (options: { readonly timeoutMs: number }) => Promise<void>;
  readonly pause: (ms: number) => Promise<void>;
  /** Returns the time of a monotonic clock, in milliseconds. */
  readonly nowMs: () => number;
  /** Shows a progress message while the task runs. */
  readonly reportProgress: (text: string) => void;
}

export interface ConnectionModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'access';
  readonly run: (args: ArgumentValues<Table>, host: ConnectionContext) => Promise<ModuleResult>;
}

export interface ControllerContext extends TaskContext {
  readonly host: string;
  /** The number of -v flags. */
  readonly verbosity: number;
  /** Evaluates a condition in the same way as `when`. @throws TemplateError */
  readonly isTrue: (condition: string) => boolean;
  readonly promptOperator: (question: string, isPrivate: boolean) => Promise<string | null>;
  /** Sleeps for the given time. The promise is rejected early if the run is aborted. */
  readonly pause: (ms: number) => Promise<void>;
}

export interface ControllerModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'controller';
  readonly run: (args: ArgumentValues<Table>, context: ControllerContext) => ModuleResult | Promise<ModuleResult>;
}

/**
 * The context passed to modules that operate on the LVS cluster, such as `drain`. These modules handle all hosts of the
 * task in one call.
 */
export interface ClusterContext extends TaskContext {
  readonly hosts: readonly string[];
  readonly cluster: ClusterOperations;
}

export interface ClusterModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'cluster';
  readonly run: (args: ArgumentValues<Table>, context: ClusterContext) => Promise<ReadonlyMap<string, ModuleResult>>;
}

export type Module = HostModule | ConnectionModule | ControllerModule | ClusterModule;

/**
 * Defines a module that runs a shell script on the host. Like the other `define…Module` functions, this function exists
 * only so that TypeScript infers the argument types from the argument table.
 */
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

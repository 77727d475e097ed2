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
import type { ShellText } from '../../transport/shell/sh-template.ts';
import type { StepResult } from '../../transport/shell/step.ts';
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
  /** For a directory: all entries by relative path, with each directory before its contents. */
  readonly entries?: ReadonlyMap<string, LocalFile>;
}

interface ModuleDeclaration<Table extends ArgumentTable> {
  /** Ansible's short name. `ansible.builtin.NAME` is accepted automatically. */
  readonly name: string;
  /** Additional names, including the collection: `ansible.posix.sysctl`. */
  readonly aliases?: readonly string[];
  readonly arguments: Table;
  /** The argument that receives the text of the free-form syntax `NAME: text`. */
  readonly freeForm?: keyof Table & string;
  /** The argument that names a local template file. The template is validated before the playbook runs. */
  readonly template?: keyof Table & string;
  /** Accepts arguments that are not in the table (set_fact). They are passed as `extraArguments` in the context. */
  readonly acceptsAnyArgument?: true;
  /** Runs only for the first host, and the result applies to all hosts. */
  readonly once?: true;
  /** Checks which arguments were given together. Returns an error message, or null if the combination is valid. */
  readonly conflict?: (written: ReadonlySet<string>) => string | null;
}

export interface TaskContext {
  /** Check mode: change nothing. */
  readonly check: boolean;
  /** Whether the result should include a diff. */
  readonly diff: boolean;
  /** Evaluates an expression with the variables of the task and the host. @throws TemplateError */
  readonly evaluate: (expression: string) => unknown;
  /** Renders a template with the variables of the task and the host. @throws TemplateError */
  readonly render: (template: string, options?: TemplateOptions) => string;
  /** Arguments that are not in the table; see `acceptsAnyArgument`. */
  readonly extraArguments: Readonly<Record<string, unknown>>;
}

export interface HostContext extends TaskContext {
  /** Returns a local file that the module's `files` function listed. */
  readonly file: (name: string) => LocalFile;
}

export interface HostModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'host';
  /**
   * Lists the local files that the step needs. Each file is looked up first in the playbook's subdirectory `folder`
   * (`files` or `templates`), then in the playbook's own directory.
   */
  readonly files?: (args: ArgumentValues<Table>) => readonly { readonly name: string; readonly folder: string }[];
  /**
   * Set if the module affects only its own host, such as a file or a setting there. Hosts then do not wait for each
   * other before or after the task, and several such tasks share one SSH round trip. The step must exit with a non-zero
   * code when it fails.
   */
  readonly hostLocal?: true;
  /**
   * Builds the shell step. The step runs in its own subshell, as the task's user and with empty stdin. It may therefore
   * use `exit`, `cd` and `set`. It may also call the functions of shell-functions.ts. A non-zero exit code is a failure
   * only if `result` treats it as one. If this function returns a plain string, the task fails with that message and
   * nothing runs.
   */
  readonly step: (args: ArgumentValues<Table>, context: HostContext) => ShellText | string;
  readonly result: (output: StepResult, args: ArgumentValues<Table>, context: HostContext) => ModuleResult;
  /** The time limit for the step. @default 30 minutes */
  readonly timeoutMs?: (args: ArgumentValues<Table>) => number;
}

/** The connection to one host, for modules that close it or wait for it. */
export interface ConnectionContext extends TaskContext {
  /** Runs a script as root, with the functions of shell-functions.ts. @throws if the connection is lost */
  readonly run: (text: ShellText, options?: { readonly timeoutMs?: number }) => Promise<StepResult>;
  /**
   * Closes the connection and makes one attempt to open a new one. @throws if the host does not respond within the
   * timeout
   */
  readonly reconnect: (options: { readonly timeoutMs: number }) => Promise<void>;
  readonly pause: (ms: number) => Promise<void>;
  /** A monotonic clock. */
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
  /**
   * Evaluates an expression. Unlike `evaluate`, an undefined variable is not replaced with a placeholder. @throws
   * TemplateError
   */
  readonly evaluateStrict: (expression: string) => unknown;
  /** Prompts the operator for input. */
  readonly promptOperator: (question: string, isPrivate: boolean) => Promise<string | null>;
  /** Sleeps. Rejects early if the run is aborted. */
  readonly pause: (ms: number) => Promise<void>;
}

export interface ControllerModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'controller';
  readonly run: (args: ArgumentValues<Table>, context: ControllerContext) => ModuleResult | Promise<ModuleResult>;
}

/** The context of lvsctl's own modules, which operate on the topology's cluster for all hosts of the task at once. */
export interface ClusterContext extends TaskContext {
  readonly hosts: readonly string[];
  readonly cluster: ClusterOperations;
}

export interface ClusterModule<Table extends ArgumentTable = ArgumentTable> extends ModuleDeclaration<Table> {
  readonly kind: 'cluster';
  /** Returns one result per host. */
  readonly run: (args: ArgumentValues<Table>, context: ClusterContext) => Promise<ReadonlyMap<string, ModuleResult>>;
}

export type Module = HostModule | ConnectionModule | ControllerModule | ClusterModule;

/** The `define…Module` functions exist only to infer the argument types from the argument table. */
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

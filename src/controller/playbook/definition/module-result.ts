/** The result that a playbook module returns for one host. */

/**
 * The result of a module, which the `register` keyword stores in a variable. Additional fields have the same names as
 * in the corresponding Ansible module.
 */
export interface ModuleResult {
  readonly changed: boolean;
  readonly failed?: boolean;
  readonly skipped?: boolean;
  /** A one-sentence message, or the cause of a failure. The `debug` module can put a value of any type here. */
  readonly msg?: unknown;
  /** A value that is printed below the host's result line. `register` does not store it. */
  readonly shown?: unknown;
  readonly rc?: number;
  /**
   * The exit code that the equivalent lvsctl command would return. Set only by modules that operate on the cluster,
   * such as `drain`.
   */
  readonly exit_code?: ModuleExitCode;
  /**
   * The standard output of the command. The playbook engine splits `stdout` and `stderr` into lines and adds them to
   * the result as `stdout_lines` and `stderr_lines`.
   */
  readonly stdout?: string;
  readonly stderr?: string;
  /** The content of the file before and after the change, which is shown with --diff. */
  readonly diff?: FileDiff;
  /** Variables to set for the host for the rest of the run. */
  readonly ansible_facts?: Readonly<Record<string, unknown>>;
  readonly [key: string]: unknown;
}

/**
 * The exit codes that a module can return: 3 refused by a safety check, 4 host unreachable, 5 invalid input, 6 cluster
 * locked, 7 login refused.
 */
export const MODULE_EXIT_CODES = [3, 4, 5, 6, 7] as const;
export type ModuleExitCode = (typeof MODULE_EXIT_CODES)[number];

export interface FileDiff {
  readonly before: string;
  readonly after: string;
  /** The path of the file. */
  readonly name?: string;
}

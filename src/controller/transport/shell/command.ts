/**
 * Represents commands as data, so that `lvsctl plan` shows exactly what will run. Each command can be rendered in two
 * forms: for the shell, and for display with secrets masked. Code outside this folder must not build shell commands by
 * joining strings.
 */

/** A secret value in a command, such as a password. It is displayed as `***`. */
export interface Secret {
  readonly secret: string;
}

export type CommandArgument = string | Secret;

export type Command =
  /** Runs a program. `ok` lists the successful exit codes (default 0). Input is passed on stdin, never in argv. */
  | {
      readonly kind: 'run';
      readonly argv: readonly CommandArgument[];
      readonly stdin?: CommandArgument;
      readonly ok?: readonly number[];
      /** How much a slow program extends the default time limit of its script. */
      readonly extraTimeMs?: number;
      /** Ends a program that hangs, and fails with the message. Unlike a timeout of the script, this keeps the shell. */
      readonly limit?: { readonly seconds: number; readonly message: string };
    }
  /** Writes a file atomically (temporary file, fsync, rename) and creates missing parent folders. */
  | { readonly kind: 'write'; readonly path: string; readonly content: CommandArgument; readonly mode: number }
  /** Removes a file or link. A missing path is not an error. */
  | { readonly kind: 'remove'; readonly path: string }
  /** Creates or replaces a symbolic link atomically. */
  | { readonly kind: 'link'; readonly path: string; readonly target: string };

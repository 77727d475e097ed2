/** Shell fragments shared by the modules that write files, such as copy, template and lineinfile. */

import type { StepResult } from '../../transport/shell/script-step-types.ts';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { LocalFile } from '../definition/module.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import { parseStepOutput } from './shell-functions.ts';

/**
 * Quotes text as one shell word, and expands it like Ansible expands paths and the words of a command: `~` and `~user`
 * at the start, and `$NAME` if the host has such a variable.
 * @param quote - quotes the parts that are not expanded
 */
export function quoteExpanding(text: string, quote = (part: string): ShellText => sh`${part}`): ShellText {
  const [home = ''] = /^~(?:[A-Za-z_][\w.-]*)?(?:\/|$)/.exec(text) ?? [];
  const parts = text.slice(home.length).split(/(\$[A-Za-z_]\w*|\$\{[A-Za-z_]\w*\})/);
  const quoted = parts.map((part, index) =>
    index % 2 === 0 ? part && quote(part).shell : `"\${${part.replace(/[${}]/g, '')}-$(printf %s '${part}')}"`,
  );
  return { shell: home + quoted.join('') || "''" };
}

export function quoteHostPath(path: string): ShellText {
  if (path.startsWith('/')) return quoteExpanding(path);
  return /^[~$]/.test(path) ? sh`"$(to_absolute ${quoteExpanding(path)})"` : sh`"$PWD"/${quoteExpanding(path)}`;
}

export function printContent(source: LocalFile | string): ShellText {
  if (typeof source === 'string') return sh`printf %s ${source}`;
  return source.text === null ? sh`printf %s ${source.base64} | base64 -d` : sh`printf %s ${source.text}`;
}

/**
 * Returns shell code that appends the source's file name to `$dest` if `$dest` is a directory. If `$dest` ends with a
 * slash and does not exist, the code creates the directory.
 */
export function resolveDestInFolder(src: string, { directory_mode, owner, group }: FolderArguments): ShellText {
  const name = src.split('/').at(-1) ?? '';
  return sh`into_folder ${name} ${directory_mode ?? ''} ${owner ?? ''} ${group ?? ''}`;
}

export function formatOctalMode(mode: number): string {
  return `0${mode.toString(8)}`;
}

/**
 * Returns shell code that assigns each value to a shell variable of the same name. True becomes 1, false becomes 0, and
 * undefined becomes the empty string.
 */
export function assignVariables(values: Readonly<Record<string, string | number | boolean | undefined>>): ShellText {
  return joinShellLines(
    ...Object.entries(values).map(([name, value]) => {
      const text = typeof value === 'boolean' ? String(Number(value)) : String(value ?? '');
      return sh`${{ shell: name }}=${text}`;
    }),
  );
}

/**
 * Returns the `failed` and `msg` fields of a module result, or an empty object if the step succeeded. Use it for steps
 * that report errors with the shell function `fail`.
 */
export function parseFailure({ stdout, stderr, exitCode }: StepResult): { failed?: true; msg?: string } {
  if (exitCode === 0) return {};
  const messages = [parseStepOutput(stdout).get('failed'), stderr.trim()].filter(Boolean);
  return { failed: true, msg: messages.join(': ') || `the task exited with code ${exitCode}` };
}

export interface FolderArguments {
  /** The mode for parent directories that have to be created. */
  readonly directory_mode?: string | undefined;
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
}

export interface FileArguments {
  readonly mode?: string | ShellText | undefined;
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
  readonly backup?: boolean;
  /** Whether to overwrite an existing file. If false, an existing file is left unchanged. */
  readonly force?: boolean;
  /** A command that validates the new file. `%s` in the command is replaced with the path of that file. */
  readonly validate?: string | undefined;
}

/** Writes the output of the `content` command to the file `$dest`, then sets its mode, owner and group. */
export function writeFileScript(content: ShellText, args: FileArguments): ShellText {
  const { mode, owner, group, force = true } = args;
  return joinShellLines(
    sh`print_field dest "$dest"`,
    force ? null : sh`[ -e "$dest" ] && exit`,
    setWriteOptions(args),
    sh`content() { ${content}; }`,
    sh`has_content "$dest" || content | put_file "$dest" ${mode === undefined ? null : mode} || exit 1`,
    (mode ?? owner ?? group) === undefined
      ? null
      : sh`set_attributes "$dest" ${mode ?? ''} ${owner ?? ''} ${group ?? ''}`,
  );
}

/** Sets the shell variables that enable backup and validation in `put_file`. */
export function setWriteOptions({ backup, validate }: FileArguments): ShellText {
  const validator = validate?.split('%s').join('"$1"');
  return joinShellLines(
    backup ? sh`lvs_backup=1` : null,
    validator === undefined ? null : sh`lvs_validate=run_validator; run_validator() { ${{ shell: validator }}; }`,
  );
}

/**
 * Converts the output of a script that writes a file to a module result.
 * @param after the new content of the file, for the diff, or null if the controller does not know the content
 */
export function toFileResult(output: StepResult, after: string | null): ModuleResult {
  const fields = parseStepOutput(output.stdout);
  const dest = fields.get('dest') ?? '';
  const before = fields.get('before');
  return {
    changed: fields.has('changed'),
    dest,
    path: dest,
    ...(fields.has('backup_file') ? { backup_file: fields.get('backup_file') } : {}),
    ...(before === undefined || after === null ? {} : { diff: { before, after, name: dest } }),
    ...parseFailure(output),
  };
}

/** What modules that write files have in common: copy, template, lineinfile … */
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { StepResult } from '../../transport/shell/step.ts';
import type { LocalFile, ModuleResult } from '../definition/module.ts';
import { toPythonJson } from '../jinja/data-filters.ts';
import { toText } from '../jinja/python-values.ts';
import { parseStepOutput } from './shell-functions.ts';

/** A path on the host, as one word: `~/x` is below the home of the task's user. */
export function quoteHostPath(path: string): ShellText {
  if (path === '~' || path.startsWith('~/')) return sh`"$HOME"${path.slice(1)}`;
  return path.startsWith('/') ? sh`${path}` : sh`"$PWD"/${path}`;
}

/** A command that prints a local file, or a text; a list or a mapping as JSON, as Ansible does. */
export function printContent(source: unknown): ShellText {
  if (isLocalFile(source)) {
    return source.text === null ? sh`printf %s ${source.base64} | base64 -d` : sh`printf %s ${source.text}`;
  }
  return sh`printf %s ${typeof source === 'object' && source !== null ? toPythonJson(source) : toText(source)}`;
}

function isLocalFile(source: unknown): source is LocalFile {
  return typeof source === 'object' && source !== null && 'base64' in source;
}

/** Behind `dest=`: a folder means the file of this name in it; with a slash at its end it is made if it is not there. */
export function resolveDestInFolder(src: string, { directory_mode, owner, group }: FolderArguments): ShellText {
  const name = src.split('/').at(-1) ?? '';
  return sh`into_folder ${name} ${directory_mode ?? ''} ${owner ?? ''} ${group ?? ''}`;
}

/** For chmod(1). */
export function formatOctalMode(mode: number): string {
  return `0${mode.toString(8)}`;
}

/** Arguments as variables of the shell: true is 1, false 0, what was not given empty. */
export function assignVariables(values: Readonly<Record<string, string | number | boolean | undefined>>): ShellText {
  return joinShellLines(
    ...Object.entries(values).map(([name, value]) => {
      const text = typeof value === 'boolean' ? String(Number(value)) : String(value ?? '');
      return sh`${{ shell: name }}=${text}`;
    }),
  );
}

/** Why a step that calls `fail` has failed; nothing if it has not. */
export function parseFailure({ stdout, stderr, exitCode }: StepResult): { failed?: true; msg?: string } {
  if (exitCode === 0) return {};
  const messages = [parseStepOutput(stdout).get('failed'), stderr.trim()].filter(Boolean);
  return { failed: true, msg: messages.join(': ') || `it ended with ${exitCode}` };
}

export interface FolderArguments {
  /** Of folders that are made on the way. */
  readonly directory_mode?: string | undefined;
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
}

export interface FileArguments {
  readonly mode?: string | ShellText | undefined;
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
  readonly backup?: boolean;
  /** false: a file that is there stays as it is. */
  readonly force?: boolean;
  /** A command with %s for the new file. */
  readonly validate?: string | undefined;
}

/** The file `$dest` gets what `content` prints, and its attributes. */
export function writeFileScript(content: ShellText, args: FileArguments): ShellText {
  const { mode, owner, group, force = true } = args;
  return joinShellLines(
    sh`say dest "$dest"`,
    force ? null : sh`[ -e "$dest" ] && exit`,
    setWriteOptions(args),
    sh`content() { ${content}; }`,
    sh`has_content "$dest" || content | put_file "$dest" ${mode === undefined ? null : mode} || exit 1`,
    (mode ?? owner ?? group) === undefined
      ? null
      : sh`own_attributes "$dest" ${mode ?? ''} ${owner ?? ''} ${group ?? ''}`,
  );
}

/** What `put_file` does besides writing. */
export function setWriteOptions({ backup, validate }: FileArguments): ShellText {
  const validator = validate?.split('%s').join('"$1"');
  return joinShellLines(
    backup ? sh`lvs_backup=1` : null,
    validator === undefined ? null : sh`lvs_validate=judge; judge() { ${{ shell: validator }}; }`,
  );
}

/** @param after the new content, for the difference; null: it is not known here */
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

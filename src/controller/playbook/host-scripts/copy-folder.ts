/**
 * Directory support for the `copy` module. Only files that differ are written, and extra files on the host are kept.
 */

import type { StepResult } from '../../transport/shell/script-step-types.ts';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { LocalFile } from '../definition/module.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import { parseStepOutput } from './shell-functions.ts';
import {
  assignVariables,
  type FileArguments,
  type FolderArguments,
  formatOctalMode,
  parseFailure,
  printContent,
  setWriteOptions,
} from './write-file.ts';

/**
 * Returns a script that recreates the given local files and directories in a temporary directory `$from` on the host.
 * That directory is removed when the task's script ends.
 */
export function unpackFolder(folderEntries: ReadonlyMap<string, LocalFile>): ShellText {
  const entries = [...folderEntries].map(([name, file]) => ({ path: sh`"$from"/${name}`, file }));
  const folders = entries.filter(({ file }) => file.entries !== undefined);
  const files = entries.filter(({ file }) => file.entries === undefined);
  return joinShellLines(
    sh`from=$(mktemp -d) || exit`,
    sh`trap 'rm -rf -- "$from_sent"' EXIT; from_sent=$from`,
    ...folders.map(({ path }) => sh`mkdir -- ${path} || exit`),
    ...files.map(({ path, file }) => sh`{ ${printContent(file)}; } >${path} || exit`),
    ...[...Map.groupBy(files, ({ file }) => file.mode)].map(
      ([mode, sameMode]) =>
        sh`chmod ${formatOctalMode(mode)} ${{ shell: sameMode.map(({ path }) => path.shell).join(' ') }} || exit`,
    ),
  );
}

type CopyFolderOptions = Omit<FileArguments, 'mode'> &
  FolderArguments & {
    readonly mode?: string | undefined;
    /** Whether to preserve modes and symbolic links, as Ansible does for directories with `remote_src`. */
    readonly preserve?: true;
  };

/**
 * Returns a script that copies the directory `$from` into `$dest`. If `src` ends with a slash, only the contents of the
 * directory are copied.
 */
export function copyFolder(src: string, { preserve, ...args }: CopyFolderOptions): ShellText {
  const { mode = preserve ? 'preserve' : '', directory_mode, owner, group, force } = args;
  const name = src.endsWith('/') ? '' : (src.split('/').at(-1) ?? '');
  return joinShellLines(
    assignVariables({ name, mode, directory_mode, owner, group, force: force ?? true, keeps: preserve ?? false }),
    setWriteOptions(args),
    COPY_SCRIPT,
  );
}

const COPY_SCRIPT: ShellText = {
  shell: `
# copy_below FROM TO
copy_below() {
  folder_mode=$directory_mode
  [ "$keeps$directory_mode" = 1 ] && folder_mode=$(stat -Lc %a -- "$1")
  make_folder "$2" "$folder_mode" "$owner" "$group"
  for from in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    to=$2/\${from##*/}
    if [ "$keeps" = 1 ] && [ -L "$from" ]; then copy_link
    elif [ -d "$from" ]; then
      [ -d "$to" ] && set_attributes "$to" "$directory_mode" "$owner" "$group"
      copy_below "$from" "$to"
    elif [ -e "$from" ]; then copy_file
    fi
  done
}

copy_link() {
  [ "$(readlink -- "$from")" = "$(readlink -- "$to")" ] && return
  changed
  checking || ln -sfn -- "$(readlink -- "$from")" "$to" || fail "cannot create $to"
}

copy_file() {
  if [ "$force" = 0 ] && [ -e "$to" ]; then return; fi
  case $mode in preserve) file_mode=$(stat -Lc %a -- "$from") ;; *) file_mode=$mode ;; esac
  if ! cmp -s -- "$from" "$to"; then
    names="$names|\${to#"$top"/}
"
    put_file "$to" "$file_mode" <"$from"
  fi
  set_attributes "$to" "$file_mode" "$owner" "$group"
}

dest=\${dest%/}/$name
top=\${dest%/}
names=''
print_field dest "$dest"
lvs_diff=0
copy_below "$from" "$top"
print_field below "$dest"
print_field wrote ''
printf '%s' "$names"`,
};

/**
 * Converts the output of the {@link copyFolder} script to a module result. Returns null if the source was not a
 * directory. The diff in the result lists the names of the written files.
 */
export function toFolderResult(output: StepResult): ModuleResult | null {
  const fields = parseStepOutput(output.stdout);
  const dest = fields.get('below');
  if (dest === undefined) return null;
  const names = fields.get('wrote') ?? '';
  return {
    changed: fields.has('changed'),
    dest,
    path: dest,
    ...parseFailure(output),
    ...(names === '' ? {} : { diff: { before: '', after: names, name: dest } }),
  };
}

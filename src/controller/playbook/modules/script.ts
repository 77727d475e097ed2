/** The `script` module uploads a local script, runs it on the host and deletes it. */

import { splitCommandLine } from '../../../model/split-command-line.ts';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { changeDirectory, EXIT_IN_CHECK_MODE, skipIfDone, toCommandResult } from '../host-scripts/run-command.ts';
import { printContent } from '../host-scripts/write-file.ts';

export const script = defineHostModule({
  name: 'script',
  freeForm: 'cmd',
  arguments: {
    cmd: { type: 'str', required: true },
    chdir: { type: 'str' },
    creates: { type: 'str' },
    removes: { type: 'str' },
    executable: { type: 'str' },
  },
  files: ({ cmd }) => [{ name: splitCommandLine(cmd)?.[0] ?? '', folder: 'files' }],
  step({ cmd, executable, ...args }, { check, file }) {
    const [name, ...words] = splitCommandLine(cmd) ?? [];
    if (name === undefined) return 'the command line is empty or is missing a closing quote';
    const program = file(name);
    if (program.entries !== undefined) return `cannot run ${name}: it is a directory`;
    return joinShellLines(
      changeDirectory(args),
      skipIfDone(args),
      check ? EXIT_IN_CHECK_MODE : null,
      executable === undefined ? CREATE_EXECUTABLE_FILE : sh`lvs_program=$(mktemp) || exit`,
      sh`trap 'rm -f -- "$lvs_program"' EXIT
{ ${printContent(program)}; } >"$lvs_program" || exit`,
      executable === undefined ? SELECT_INTERPRETER : sh`set -- ${executable.split(' ')}`,
      sh`"$@" "$lvs_program" ${words}`,
    );
  },
  result: toCommandResult,
});

/** Hardened hosts mount /tmp with noexec, which `test -x` notices. If all folders are like that, the last file stays. */
const CREATE_EXECUTABLE_FILE: ShellText = {
  shell: `lvs_program=
for lvs_folder in "\${TMPDIR:-/tmp}" /var/tmp "\${HOME:-/}"; do
  lvs_file=$(mktemp "$lvs_folder/.lvsctl-script.XXXXXX" 2>/dev/null) || continue
  rm -f -- "$lvs_program"
  lvs_program=$lvs_file
  chmod 700 "$lvs_program" && [ -x "$lvs_program" ] && break
done
[ -n "$lvs_program" ] || { echo 'cannot write the script to /tmp, /var/tmp or the home folder' >&2; exit 1; }`,
};

/** Reads the first line of a script that cannot be executed, as the kernel would. */
const SELECT_INTERPRETER: ShellText = {
  shell: `set --
if ! [ -x "$lvs_program" ]; then
  case $(head -c 4 "$lvs_program" | tr -d '\\0') in
    '#!'*) read -r lvs_file lvs_option <<END
$(sed -n '1s/^#!//p' "$lvs_program")
END
      set -- "$lvs_file" \${lvs_option:+"$lvs_option"} ;;
    ?ELF) echo 'cannot run a compiled program from a folder with noexec; set TMPDIR to another one under environment' >&2; exit 126 ;;
    *) set -- sh ;;
  esac
fi`,
};

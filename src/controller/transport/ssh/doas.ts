/**
 * Passes a password to doas. doas reads passwords only from a terminal, so script(1) provides a terminal on the host
 * for the password prompt. The program that doas starts still uses the SSH channel's stdin, stdout and stderr. The
 * program's data therefore never passes through a terminal, whichever SSH client is used.
 */
import { quote } from '../shell/quote.ts';

/**
 * A command prefix that detaches the program from the terminal created for the doas prompt. The program then cannot
 * wait for terminal input, and its background processes do not receive SIGHUP.
 */
const DETACH_FROM_TERMINAL = `/bin/sh -c 'exec setsid "$@"' sh`;

/**
 * The shell script that runs a program through doas and answers the password prompt. $0 is the prompt, $1 is the
 * program's command line, and $2 is the wrapper that runs the program. Only shell builtins handle the password. The
 * password is sent after doas has printed its prompt, because doas discards earlier input (readpassphrase(3)).
 */
const DOAS_PASSWORD_SCRIPT = [
  // Run doas without a password unless script(1) from util-linux is installed. The BusyBox version cannot be used,
  // because it does not return the program's exit status.
  'script -V >/dev/null 2>&1 || eval "exec doas -n -- $1";',
  'unset word; printf %s "$0" >&2; IFS= read -r word || exit;',
  'exec 3<&0 4>&1 5>&2;',
  // File descriptor 6 carries the exit status of script(1) out of the pipeline. File descriptor 7 is a pipe to the
  // stdin of script(1), through which the password is sent to doas.
  'exit "$(: | { exec 6>&1 7<>/proc/self/fd/0;',
  '{ SHELL=/bin/sh script -qec "doas -- $2 $1 <&3 >&4 2>&5; exit" /dev/null <&7; echo $? >&6; } |',
  '{ dd bs=1 count=1; printf "%s\\n" "$word" >&7; cat; } >/dev/null 2>&1; })"',
].join(' ');

/**
 * Returns a command line that runs a program through doas. It prompts for the password in the same way as `sudo -S -p
 * PROMPT`.
 */
export function buildDoasPasswordCommand(prompt: string, program: string): string {
  return `/bin/sh -c ${quote(DOAS_PASSWORD_SCRIPT)} ${prompt} ${quote(program)} ${quote(DETACH_FROM_TERMINAL)}`;
}

/**
 * doas reads a password from its terminal and nowhere else. script(1) lends it one on the host, for the password alone: the
 * program keeps the channel's own stdin, stdout and stderr, so no terminal touches its data, whatever the transport is.
 */
import { quote } from '../shell/quote.ts';

/** So the program cannot wait for an answer there, and what it leaves running is not hung up on. */
const DETACH_FROM_TERMINAL = `/bin/sh -c 'exec setsid "$@"' sh`;

/**
 * $0 is the prompt, $1 the program as a command line, $2 what stands before it. The password is handled by built-ins only, and
 * typed once doas has begun to ask: it throws away what was typed before (readpassphrase(3)).
 */
const DOAS_PASSWORD_SCRIPT = [
  // Of util-linux; that of BusyBox does not tell how the program has ended.
  'script -V >/dev/null 2>&1 || eval "exec doas -n -- $1";',
  'unset word; printf %s "$0" >&2; IFS= read -r word || exit;',
  'exec 3<&0 4>&1 5>&2;',
  // 6 takes the exit status; 7 is the keyboard, a pipe opened at both ends.
  'exit "$(: | { exec 6>&1 7<>/proc/self/fd/0;',
  '{ SHELL=/bin/sh script -qec "doas -- $2 $1 <&3 >&4 2>&5; exit" /dev/null <&7; echo $? >&6; } |',
  '{ dd bs=1 count=1; printf "%s\\n" "$word" >&7; cat; } >/dev/null 2>&1; })"',
].join(' ');

/** A command line that asks for the password as `sudo -S -p PROMPT` does. */
export function buildDoasPasswordCommand(prompt: string, program: string): string {
  return `/bin/sh -c ${quote(DOAS_PASSWORD_SCRIPT)} ${prompt} ${quote(program)} ${quote(DETACH_FROM_TERMINAL)}`;
}

/** Reads managed files and /proc/sys values with a single `head` call, which costs one fork. */
import { INPUT_LIMITS } from '../../../model/input-limits.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Fact } from './host-fact-interface.ts';

/** Omits missing files. An oversized one is truncated, so it never equals what lvsctl wants to write. */
export type FileContents = Readonly<Record<string, string>>;

/** The command that prints files in the format that {@link fileContentsFact} parses. */
export const READ_FILES_COMMAND = `head -v -c ${INPUT_LIMITS.managedFileBytes}`;

/**
 * Reads the content of several files with one `head` call. The shell's `read` builtin would avoid that process, but has
 * two problems:
 * - It reads one byte at a time. On a slow host, one kilobyte then takes 20 ms, which is as long as starting a process.
 * - It gets only the first digit of a number in /proc/sys, because the kernel returns nothing for reads beyond offset 0
 * (kernel/sysctl.c, do_proc_dointvec).
 */
export const fileContentsFact: Fact<readonly string[], FileContents> = {
  name: 'texts',
  script: (paths) => `${READ_FILES_COMMAND} ${paths.map(quote).join(' ')} 2>/dev/null
:`,
  parse(printed) {
    const heads = [...printed.matchAll(FILE_HEADER)];
    return Object.fromEntries(
      heads.map(({ 0: head, 1: path = '', index }, at) => [
        path,
        // Drop the last character, which is the newline that `head` adds before the next file's header.
        printed.slice(index + head.length, (heads[at + 1]?.index ?? printed.length + 1) - 1),
      ]),
    );
  },
};

/** head(1) prints this before each file. No managed file contains such a line. */
const FILE_HEADER = /^==> (\/[^\n]+) <==\n/gm;

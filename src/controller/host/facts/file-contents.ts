/** Reads managed files and /proc/sys values with a single `head` call, which costs one fork. */
import { quote } from '../../transport/shell/quote.ts';
import type { Fact } from './fact.ts';

/**
 * File contents by path. Missing files are omitted. An oversized file is truncated, so its content never equals the
 * content that lvsctl wants to write.
 */
export type FileContents = Readonly<Record<string, string>>;

/**
 * The maximum number of bytes to read from one file. This is enough for the sysctl file of a host with thousands of
 * interfaces.
 */
const MAX_FILE_BYTES = 1_048_576;

/**
 * Reads the content of several files with `head`. The shell's `read` builtin is not used, for two reasons. First, it
 * reads one byte at a time, which takes 20 ms per kilobyte on a small machine, as long as a fork takes. Second, it
 * returns only the first digit of a number in /proc/sys, because the kernel returns nothing beyond offset 0
 * (kernel/sysctl.c, do_proc_dointvec).
 */
export const fileContentsFact: Fact<readonly string[], FileContents> = {
  name: 'texts',
  script: (paths) => `head -v -c ${MAX_FILE_BYTES} ${paths.map(quote).join(' ')} 2>/dev/null
:`,
  parse(printed) {
    const heads = [...printed.matchAll(FILE_HEADER)];
    return Object.fromEntries(
      heads.map(({ 0: head, 1: path = '', index }, at) => [
        path,
        // `head` prints a newline between files.
        printed.slice(index + head.length, (heads[at + 1]?.index ?? printed.length + 1) - 1),
      ]),
    );
  },
};

/**
 * The header that head(1) prints before each file. A file containing such a line is misread, but managed files never
 * contain one.
 */
const FILE_HEADER = /^==> (\/[^\n]+) <==\n/gm;

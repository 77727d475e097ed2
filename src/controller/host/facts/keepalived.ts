/** Reads what keepalived on a director was started with, and the files that its configuration names. */

import { findKeepalivedCall } from '../../../model/keepalived-calls.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type FileContents, fileContentsFact } from './file-contents.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface KeepalivedFacts {
  /** Path of the configuration file that keepalived uses, or would use if started. */
  readonly config: string;
  /** The name that keepalived compares with `@NAME` conditions: its option `-i`, or else the short host name. */
  readonly configId: string;
  /** Whether the user keepalived_script exists. keepalived then runs commands as that user instead of root. */
  readonly hasScriptUser: boolean;
}

export interface KeepalivedQuery {
  /** Prefix for all paths, used by tests. */
  readonly root?: string;
}

const DEFAULT_CONFIG = '/etc/keepalived/keepalived.conf';
/** The default of a keepalived that was built from source. */
const LOCAL_CONFIG = `/usr/local${DEFAULT_CONFIG}`;

export const keepalivedFact: Fact<KeepalivedQuery, KeepalivedFacts> = {
  name: 'keepalived',
  script: ({ root = '' }) => `for f in ${root}/run/keepalived.pid ${root}/run/keepalived/keepalived.pid; do
  if [ -r "$f" ] && read -r n <"$f" && [ -r "/proc/$n/cmdline" ]; then
    echo "arguments $(tr '\\0' ' ' <"/proc/$n/cmdline")"
  fi
done
for f in ${root}/etc/default/keepalived ${root}/etc/sysconfig/keepalived; do
  [ ! -r "$f" ] || while IFS= read -r v; do
    case $v in DAEMON_ARGS=* | KEEPALIVED_OPTIONS=*) echo "defaults $v" ;; esac
  done <"$f"
done
[ ! -x ${root}/usr/local/sbin/keepalived ] || [ ! -f ${root}${LOCAL_CONFIG} ] || echo local
! id keepalived_script >/dev/null 2>&1 || echo user
read -r v </proc/sys/kernel/hostname
echo "host \${v%%.*}"`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const findValue = (key: string): string | undefined =>
      lines.find((line) => line.startsWith(`${key} `))?.slice(key.length + 1);
    const options = findValue('arguments') ?? findValue('defaults') ?? '';
    const findOption = (short: string, long: string): string | undefined =>
      new RegExp(`[ ="'](?:-[lndDR]*${short} ?|--${long}[= ])["']?([^\\s"']+)`).exec(options)?.[1];
    return {
      config: findOption('f', 'use-file') ?? (lines.includes('local') ? LOCAL_CONFIG : DEFAULT_CONFIG),
      configId: findOption('i', 'config-id') ?? findValue('host') ?? '',
      hasScriptUser: lines.includes('user'),
    };
  },
};

/** More than a script may print, so that an oversized file is noticed as truncated output. */
const MAX_FILE_BYTES = 16 * 1024 * 1024;

/** Reads the regular files that match absolute glob(7) patterns, in the order in which keepalived includes them. */
export const matchingFilesFact: Fact<readonly string[], FileContents> = {
  name: 'includes',
  // With an empty IFS, an unquoted variable is expanded as one pattern. The shell does not evaluate it.
  script: (patterns) => `(
IFS=
set --
for p in ${patterns.map(quote).join(' ')}; do
  for f in $p; do [ ! -f "$f" ] || set -- "$@" "$f"; done
done
[ $# = 0 ] || head -v -c ${MAX_FILE_BYTES} "$@"
)`,
  parse: fileContentsFact.parse,
};

export interface ScriptLine {
  readonly path: string;
  readonly line: number;
  readonly text: string;
}

export interface ScriptLinesQuery {
  readonly paths: readonly string[];
  /** An extended regular expression, as in grep(1). */
  readonly pattern: string;
}

/** Reads the matching lines of the given files. Binary and missing files are skipped. */
export const scriptLinesFact: Fact<ScriptLinesQuery, readonly ScriptLine[]> = {
  name: 'scripts',
  script: ({ paths, pattern }) => `for f in ${paths.map(quote).join(' ')}; do
  [ ! -f "$f" ] || head -c 262144 "$f" | grep -InE -e ${quote(pattern)} | while IFS= read -r v; do printf '%s\\t%s\\n' "$f" "$v"; done
done
:`,
  parse: (printed) =>
    splitNonEmptyLines(printed).flatMap((row) => {
      const [, path, line, text = ''] = /^(\/[^\t]*)\t(\d+):(.*)$/s.exec(row) ?? [];
      return path === undefined ? [] : [{ path, line: Number(line), text }];
    }),
};

/** Finds the commands in the given scripts that stop or start keepalived. */
export const keepalivedCallsFact: Fact<readonly string[], readonly ScriptLine[]> = {
  name: 'calls of keepalived',
  script: (paths) => scriptLinesFact.script({ paths, pattern: 'keepalived' }),
  parse: (printed) =>
    scriptLinesFact.parse(printed).flatMap((found) => {
      const text = findKeepalivedCall(found.text);
      return text === undefined ? [] : { ...found, text };
    }),
};

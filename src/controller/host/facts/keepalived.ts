/** Detects keepalived on a director and reads its start-up options and configuration files. */

import { fileContentsFact } from './file-contents.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface KeepalivedFacts {
  readonly installed: boolean;
  /** Path of the configuration file that keepalived uses, or would use if started. */
  readonly config: string;
  /** The content of every `*.conf` file in /etc/keepalived and its subfolders, by path. */
  readonly files: Readonly<Record<string, string>>;
}

export interface KeepalivedQuery {
  /** Prefix for all paths, used by tests. */
  readonly root?: string;
}

const CONFIG_FOLDER = '/etc/keepalived';
const MAX_FILE_BYTES = 1_048_576;
const FILES_MARKER = 'files';

/**
 * Reads keepalived's start-up options and configuration files. The script starts several processes, so it runs only
 * during a migration.
 */
export const keepalivedFact: Fact<KeepalivedQuery, KeepalivedFacts> = {
  name: 'keepalived',
  script: ({
    root = '',
  }) => `for f in ${root}/usr/sbin/keepalived ${root}/sbin/keepalived ${root}/usr/local/sbin/keepalived; do
  [ ! -x "$f" ] || echo installed
done
for f in ${root}/run/keepalived.pid ${root}/run/keepalived/keepalived.pid; do
  if [ -r "$f" ] && read -r n <"$f" && [ -r "/proc/$n/cmdline" ]; then
    echo "arguments $(tr '\\0' ' ' <"/proc/$n/cmdline")"
  fi
done
for f in ${root}/etc/default/keepalived ${root}/etc/sysconfig/keepalived; do
  [ ! -r "$f" ] || while IFS= read -r v; do
    case $v in DAEMON_ARGS=* | KEEPALIVED_OPTIONS=*) echo "defaults $v" ;; esac
  done <"$f"
done
echo ${FILES_MARKER}
find ${root}${CONFIG_FOLDER} -type f -name '*.conf' -exec head -v -c ${MAX_FILE_BYTES} {} + 2>/dev/null
:`,
  parse(printed) {
    const cut = `\n${printed}`.indexOf(`\n${FILES_MARKER}\n`);
    const lines = splitNonEmptyLines(cut < 0 ? printed : printed.slice(0, cut));
    const findValue = (key: string): string | undefined =>
      lines.find((line) => line.startsWith(`${key} `))?.slice(key.length + 1);
    const options = findValue('arguments') ?? findValue('defaults') ?? '';
    return {
      installed: lines.includes('installed'),
      config: / (?:-f ?|--use-file[= ])["']?([^\s"']+)/.exec(` ${options}`)?.[1] ?? `${CONFIG_FOLDER}/keepalived.conf`,
      files: cut < 0 ? {} : fileContentsFact.parse(printed.slice(cut + FILES_MARKER.length + 1)),
    };
  },
};

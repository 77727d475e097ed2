/**
 * Parses the record of what each cluster needs on a host. Several clusters can use one host, and the needs of one
 * cluster are called its "share". The records have the form `#: for CLUSTER RECORD`.
 */
import { quote } from '../../transport/shell/quote.ts';
import { fileContentsFact } from './file-contents.ts';
import type { Fact } from './host-fact-interface.ts';
import {
  parseFirewallRecords,
  parseNetworkRecords,
  type RecordedAcceptRule,
  type RecordedNetwork,
  selectRecords,
} from './parse-applied-settings.ts';
import { parseSysctls } from './sysctls.ts';

export interface RecordedShare {
  readonly cluster: string;
  readonly isDirector: boolean;
  readonly placed: RecordedNetwork;
  readonly sysctls: Readonly<Record<string, string>>;
  readonly virtualSysctls: Readonly<Record<string, string>>;
  readonly modules: readonly { readonly name: string; readonly required: boolean }[];
  readonly opened: readonly RecordedAcceptRule[];
  readonly restarts?: readonly string[];
}

export function parseShareRecords(records: readonly string[]): RecordedShare[] {
  const clusters = new Set(selectRecords(records, 'for').flatMap((record) => /^[\w.-]+(?= )/.exec(record)?.[0] ?? []));
  return [...clusters].map((cluster) => {
    const own = selectRecords(records, `for ${cluster}`);
    const restarts = selectRecords(own, 'restart');
    return {
      cluster,
      isDirector: own.includes('director'),
      placed: parseNetworkRecords(own),
      sysctls: parseSettings(selectRecords(own, 'sysctl')),
      virtualSysctls: parseSettings(selectRecords(own, 'virtual sysctl')),
      modules: selectRecords(own, 'module').flatMap(parseModuleRecord),
      opened: parseFirewallRecords(own),
      ...(restarts.length > 0 && { restarts }),
    };
  });
}

function parseSettings(records: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    records.flatMap((record) => {
      const [, key, value] = /^([\w./@:-]+) (.*)$/.exec(record) ?? [];
      return key === undefined || value === undefined ? [] : [[key, value]];
    }),
  );
}

function parseModuleRecord(record: string): RecordedShare['modules'] {
  const [, name, optional] = /^([\w-]+)( optional)?$/.exec(record) ?? [];
  return name === undefined ? [] : [{ name, required: optional === undefined }];
}

/** Reads the sysctls that the given file lists, because lvsctl must also restore those of an earlier topology. */
export const recordedSysctlsFact: Fact<
  { readonly file: string; readonly pathsAlreadyRead: readonly string[] },
  Record<string, string>
> = {
  name: 'recorded sysctls',
  script: ({ file, pathsAlreadyRead }) => `v=
[ ! -e ${quote(file)} ] || for f in $(
  sed -n '/^#: was /{s/^#: was \\([^ ]*\\).*/\\1/;y|./|/.|;s|^|/proc/sys/|;p;}' ${quote(file)}
); do
  case ${quote(` ${pathsAlreadyRead.join(' ')} `)} in *" $f "*) ;; *) v="$v $f" ;; esac
done
[ -z "$v" ] || head -v $v 2>/dev/null
:`,
  parse: (printed) => parseSysctls(fileContentsFact.parse(printed)),
};

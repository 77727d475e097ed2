/**
 * Finds the lines in a host's sysctl files that give one of lvsctl's sysctls another value. The rules are those of
 * sysctl.d(5) and sysctl(8):
 * - At boot and with `sysctl --system`, the files of all sysctl.d folders are read in the order of their names, and
 * /etc/sysctl.conf may follow. The last value wins.
 * - `sysctl -p` reads /etc/sysctl.conf alone.
 * - A glob pattern skips every key that the same run names literally, in an assignment or in a line `-KEY`.
 */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import { toSingleLine } from '../../../model/single-line-text.ts';
import {
  MANAGED_SYSCTL_FILE,
  parseSysctlConf,
  SYSCTL_CONF,
  SYSCTL_FOLDERS,
  type SysctlLine,
} from '../../../model/sysctl-conf.ts';
import { describeSysctlDrift, findSysctlEffect } from '../../../model/sysctl-drift.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { FileContents } from '../facts/file-contents.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { isTemporarilySet } from './sysctls.ts';

interface FileLine extends SysctlLine {
  readonly path: string;
}

/** The second name of a sysctl. Both names write the same kernel variable (net/ipv4/devinet.c). */
const ALIASES: Readonly<Record<string, string>> = { 'net.ipv4.ip_forward': 'net.ipv4.conf.all.forwarding' };

/** Returns a warning for each line that overrides a sysctl of lvsctl at boot or when the sysctls are reloaded. */
export function listSysctlFileWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  const runs = listRuns(desired, facts.sysctlFiles);
  return Object.entries(listWanted(desired)).flatMap(([key, wanted]) =>
    findConflicts(runs, key, wanted).map(({ path, line, value }) => {
      const effect = findEffect(desired, key, wanted);
      const when = path === SYSCTL_CONF ? '`sysctl -p`' : 'a reboot or `sysctl --system`';
      const result = effect === null ? '' : `, and then ${effect}`;
      const cause = toSingleLine(`${path} sets ${key} to ${value}, but it must be ${wanted}`);
      return hostFinding(
        'host.sysctl_overridden',
        cause,
        `remove line ${line} of that file. Otherwise ${when} overrides the value${result}.`,
      );
    }),
  );
}

/** For example: `ip_forward is 0, must be 1: NAT is down. /etc/sysctl.conf sets it.` */
export function describeDriftedSysctls(desired: DesiredHost, facts: HostFacts): string[] {
  const runs = listRuns(desired, facts.sysctlFiles);
  const saved = parseSysctlConf(facts.sysctlFiles[MANAGED_SYSCTL_FILE] ?? '');
  return Object.entries(listWanted(desired)).flatMap(([key, wanted]) => {
    const actual = facts.sysctls[key];
    const isSaved = saved.some((line) => line.key === key && line.value === wanted);
    if (!isSaved || actual === undefined || actual === wanted) return [];
    if (isTemporarilySet(facts.agent?.state?.lent?.[key], wanted, actual)) return [];
    const sources = findConflicts(runs, key, wanted).filter(({ value }) => value === actual);
    const drift = describeSysctlDrift(key, actual, wanted, findEffect(desired, key, wanted));
    return [[`${drift}.`, ...sources.map(({ path }) => toSingleLine(`${path} sets it.`))].join(' ')];
  });
}

function listWanted({ sysctls, director }: DesiredHost): Record<string, string> {
  return { ...director?.virtualSysctls, ...sysctls };
}

/** The cluster does not need a mere realserver to forward, so those sysctls have no known effect there. */
function findEffect({ director }: DesiredHost, key: string, wanted: string): string | null {
  return director === null && key.includes('forward') ? null : findSysctlEffect(key, wanted);
}

/** Returns the lines that a boot, `sysctl --system` and `sysctl -p` read once lvsctl has written its file. */
function listRuns(desired: DesiredHost, files: FileContents): FileLine[][] {
  const read = (path: string): FileLine[] => {
    if (path === MANAGED_SYSCTL_FILE)
      return Object.entries(listWanted(desired)).map(([key, value]) => ({ path, key, value, line: 0 }));
    // Distributions link a file in sysctl.d to /etc/sysctl.conf. Name the file that the operator has to edit.
    const source = files[path] === files[SYSCTL_CONF] ? SYSCTL_CONF : path;
    return parseSysctlConf(files[path] ?? '').map((line) => ({ ...line, path: source }));
  };
  const boot = sortSysctlFiles([MANAGED_SYSCTL_FILE, ...Object.keys(files)]).flatMap(read);
  return [boot, [...boot, ...read(SYSCTL_CONF)], read(SYSCTL_CONF)];
}

/** Of several files with one name, only that in the folder with the highest precedence is read. */
function sortSysctlFiles(paths: readonly string[]): string[] {
  const byName = new Map(
    SYSCTL_FOLDERS.toReversed().flatMap((folder) =>
      paths.filter((path) => path.startsWith(`${folder}/`)).map((path) => [path.slice(folder.length), path] as const),
    ),
  );
  return [...byName].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
}

function findConflicts(runs: readonly (readonly FileLine[])[], key: string, wanted: string): FileLine[] {
  const names = [key, ALIASES[key] ?? key];
  const winners = runs.flatMap((lines) => {
    const globbed = names.filter((name) => !lines.some((line) => line.key === name));
    const sets = (line: FileLine): boolean =>
      line.value !== null && (names.includes(line.key) || globbed.some((name) => matchesGlob(line.key, name)));
    return lines.findLast(sets) ?? [];
  });
  const conflicts = winners.filter(({ path, value }) => path !== MANAGED_SYSCTL_FILE && value !== wanted);
  return [...new Map(conflicts.map((line) => [line.path, line])).values()];
}

/** Matches a glob(7) pattern. The wildcards do not match a dot, which separates the parts of a key. */
function matchesGlob(pattern: string, key: string): boolean {
  if (!/[*?[]/.test(pattern)) return false;
  const source = pattern.replaceAll(/\[([!^]?)([\w-]+)\]|\*+|\W/g, (token, negation?: string, members?: string) => {
    if (members !== undefined) return `[${negation === '' ? '' : '^.'}${members}]`;
    if (token === '?') return '[^.]';
    return token.startsWith('*') ? '[^.]*' : `\\${token}`;
  });
  try {
    return new RegExp(`^${source}$`).test(key);
  } catch {
    return false; // A reversed range, such as [9-0], matches nothing.
  }
}

/** Compares the files that lvsctl manages with their desired content, and writes or removes them. */

import type { Command } from '../../transport/shell/command.ts';
import { buildManagedFiles } from '../desired/build-managed-files.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import { MANAGED_PATHS, type ManagedFile } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { addOtherShares } from './cluster-shares.ts';
import { chooseConnectionTableBits } from './connection-table-size.ts';
import { listAcceptRules } from './firewall/accept-rules.ts';
import {
  type Change,
  type Operation,
  type OperationContext,
  runCommand,
  toOperationResult,
} from './host-operation-interface.ts';
import { findPreexistingNetwork } from './preexisting-network.ts';

/** A managed file that will change. `before` is null for a new file, and `after` is null for a removed one. */
export interface FileChange {
  readonly path: string;
  readonly before: string | null;
  readonly after: string | null;
}

/** Writes managed files that differ, removes obsolete ones, and reloads systemd if a unit file changed. */
export const managedFilesOperation: Operation = {
  name: 'managed files',
  done: 'updated the configuration files',
  decide(desired, facts, context) {
    const { differing, gone } = diffFiles(desired, facts, context);
    // The agent needs this unit until it has its new configuration (see unconfined-service.ts).
    const obsolete = gone.filter((path) => path !== MANAGED_PATHS.unconfinedUnit);
    const commands: Command[] = [
      ...differing.map(({ path, mode, content }): Command => ({ kind: 'write', path, mode, content })),
      ...obsolete.flatMap(buildRemoveCommands),
    ];
    if ([...differing.map(({ path }) => path), ...obsolete].some(isUnit)) {
      commands.push(runCommand('systemctl', 'daemon-reload'));
    }
    return toOperationResult(
      [...differing.map((file) => describeFileChange(file, facts)), ...obsolete.map(describeRemoval)],
      commands,
      'all files are up to date',
    );
  },
};

/** The files of a director. They belong to the director's own cluster, even if another cluster also uses the host. */
const DIRECTOR_PATHS = [
  MANAGED_PATHS.agentUnit,
  MANAGED_PATHS.vrrpUnit,
  MANAGED_PATHS.unconfinedUnit,
  MANAGED_PATHS.directorScript,
  MANAGED_PATHS.moduleOptions,
  MANAGED_PATHS.networkd,
  MANAGED_PATHS.networkManager,
];

function diffFiles(
  desired: DesiredHost,
  facts: HostFacts,
  context: OperationContext,
): { differing: ManagedFile[]; gone: string[] } {
  const desiredFiles = buildDesiredFiles(desired, facts, context);
  const isOtherDirector = desired.director === null && desired.shares?.some(({ isDirector }) => isDirector);
  const untouched: readonly string[] = [MANAGED_PATHS.keepalived, ...(isOtherDirector ? DIRECTOR_PATHS : [])];
  return {
    differing: desiredFiles.filter(
      ({ path, content }) => !untouched.includes(path) && facts.files[path]?.content !== content,
    ),
    gone: Object.values(MANAGED_PATHS).filter(
      (path) =>
        !untouched.includes(path) && facts.files[path]?.managed && !desiredFiles.some((file) => file.path === path),
    ),
  };
}

export function listFileChanges(desired: DesiredHost, facts: HostFacts, context: OperationContext): FileChange[] {
  const { differing, gone: obsolete } = diffFiles(addOtherShares(desired, facts), facts, context);
  const before = (path: string): string | null => facts.files[path]?.content ?? null;
  return [
    ...differing.map(({ path, content }) => ({ path, before: before(path), after: content })),
    ...obsolete.map((path) => ({ path, before: before(path), after: null })),
  ];
}

/** The sysctl file records each value before lvsctl's first change, from an earlier record or the kernel. */
export function buildDesiredFiles(desired: DesiredHost, facts: HostFacts, { digest }: OperationContext): ManagedFile[] {
  const originals = Object.fromEntries(
    Object.keys(desired.sysctls).map((key) => [
      key,
      Object.hasOwn(facts.originals, key) ? (facts.originals[key] ?? null) : (facts.sysctls[key] ?? null),
    ]),
  );
  const active = (unit: string) => facts.units[unit]?.active ?? false;
  const traits = {
    networkd: active('systemd-networkd.service'),
    networkManager: active('NetworkManager.service'),
    deniesExecmem: facts.system.deniesExecmem ?? false,
    connectionTableBits: chooseConnectionTableBits(desired, facts),
  };
  const preexisting = findPreexistingNetwork(desired.placed, facts);
  return buildManagedFiles(desired, originals, traits, digest, listAcceptRules(desired, facts), preexisting);
}

export const UNIT_CHANGED = 'the unit file has changed';

/** Whether the file of a unit has to be written, or was written after the unit had started. */
export function hasUnitChanged(
  path: string,
  unit: string,
  desired: DesiredHost,
  facts: HostFacts,
  context: OperationContext,
): boolean {
  const file = buildDesiredFiles(desired, facts, context).find((managedFile) => managedFile.path === path);
  const differs = file !== undefined && facts.files[path]?.content !== file.content;
  return differs || (facts.units[unit]?.stale ?? false);
}

function isUnit(path: string): boolean {
  return path.endsWith('.service') || path.endsWith('.socket');
}

/** A template is no unit that can be stopped. */
function buildRemoveCommands(path: string): Command[] {
  const unit = path.slice(path.lastIndexOf('/') + 1);
  const disable =
    isUnit(path) && !unit.includes('@') ? [runCommand('systemctl', 'disable', '--now', '--quiet', unit)] : [];
  return [...disable, { kind: 'remove', path }];
}

function describeRemoval(path: string): Change {
  return { sign: '-', what: path, why: 'no longer needed' };
}

function describeFileChange({ path, content }: ManagedFile, facts: HostFacts): Change {
  const current = facts.files[path];
  if (current === undefined) return { sign: '+', what: path, why: 'missing' };
  if (current.managed === null) return { sign: '~', what: path, why: 'not written by lvsctl; will be replaced' };
  const edited = content.includes(`sha256 ${current.managed}\n`) && current.content !== content;
  return {
    sign: '~',
    what: path,
    why: edited ? 'edited by hand' : 'written for an earlier topology or lvsctl version',
  };
}

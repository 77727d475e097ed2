/**
 * Stops and restarts keepalived during a migration. keepalived stays installed, and its previous state is recorded for
 * rollback.
 */

import type { Command } from '../../transport/shell/command.ts';
import { createManagedFile, MANAGED_PATHS, RECORD_MARK } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type OperationContext, runCommand } from './host-operation-interface.ts';

export const KEEPALIVED_UNIT = 'keepalived.service';

/** The state of keepalived before lvs-agent replaced it. */
export interface KeepalivedRecord {
  /** Whether the unit was enabled at boot. */
  readonly enabled: boolean;
}

export interface TableRetention {
  /** How long the table stays after keepalived has given up the VIPs. It must be less than 5 s. */
  readonly ms: number;
  /** Whether the table also stays after that time, for the agent to adopt. */
  readonly isKept: boolean;
}

export function isKeepalivedRunning({ units }: Pick<HostFacts, 'units'>): boolean {
  return units[KEEPALIVED_UNIT]?.active ?? false;
}

/** null if lvsctl has not stopped keepalived on this host. */
export function readKeepalivedRecord({ files }: HostFacts): KeepalivedRecord | null {
  const file = files[MANAGED_PATHS.keepalived];
  if (file === undefined || file.managed === null) return null;
  return { enabled: file.content.includes(`\n${RECORD_MARK} keepalived enabled\n`) };
}

/**
 * Returns commands that stop keepalived. They first save its current state in a file, so that a rollback is possible
 * even if a later command fails. If that file already exists, it is kept.
 * @param table - what happens to the IPVS table if it must outlast VRRP
 */
export function buildStopKeepalivedCommands(
  facts: HostFacts,
  digest: OperationContext['digest'],
  table: TableRetention | null = null,
): Command[] {
  const { enabled = false } = facts.units[KEEPALIVED_UNIT] ?? {};
  const body = `# keepalived ran here before lvs-agent; \`lvsctl migrate HOST --back\` starts it again.
${RECORD_MARK} keepalived ${enabled ? 'enabled' : 'disabled'}
`;
  const record = createManagedFile(MANAGED_PATHS.keepalived, 0o644, body, digest);
  return [
    ...(readKeepalivedRecord(facts) === null ? [{ kind: 'write', ...record } satisfies Command] : []),
    ...(table === null
      ? []
      : [runCommand('sh', '-c', STOP_VRRP_FIRST, String(table.ms / 1000), table.isKept ? 'KILL' : 'CONT')]),
    runCommand('systemctl', 'disable', '--now', '--quiet', KEEPALIVED_UNIT),
  ];
}

/**
 * Stops keepalived while its checker process, which deletes the IPVS table, is paused for `$0` seconds. The
 * process then gets the signal `$1`. keepalived waits 5 s for it (sigend in its main.c). `systemctl stop` cannot be
 * used, because it also resumes paused processes.
 */
const STOP_VRRP_FIRST = `main=$(systemctl show --property=MainPID --value ${KEEPALIVED_UNIT})
for file in /run/checkers.pid /run/keepalived_checkers.pid /run/keepalived/*checkers*.pid; do
  [ -r "$file" ] && checker=$(cat "$file") && grep -qsx "PPid:.$main" "/proc/$checker/status" || continue
  kill -STOP "$checker"
  kill -TERM "$main"
  sleep "$0"
  kill -s "$1" "$checker"
  break
done
:`;

/**
 * Returns commands that restore keepalived's saved state. If no state was saved, keepalived is started but not enabled.
 * The file with the saved state is removed last, so that an interrupted run can be repeated.
 */
export function buildStartKeepalivedCommands(facts: HostFacts): Command[] {
  return [
    ...(readKeepalivedRecord(facts)?.enabled ? [runCommand('systemctl', 'enable', '--quiet', KEEPALIVED_UNIT)] : []),
    runCommand('systemctl', 'start', KEEPALIVED_UNIT),
    { kind: 'remove', path: MANAGED_PATHS.keepalived },
  ];
}

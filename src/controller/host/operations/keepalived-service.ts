/** keepalived on a director that changes hands: it is stopped, not taken away, and what it was like is written down. */

import type { Command } from '../../transport/shell/command.ts';
import { createManagedFile, MANAGED_PATHS, RECORD_MARK } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type OperationContext, runCommand } from './operation.ts';

export const KEEPALIVED_UNIT = 'keepalived.service';

/** What keepalived was like before lvs-agent took its place. */
export interface KeepalivedRecord {
  /** It would have been started at boot. */
  readonly enabled: boolean;
}

export function isKeepalivedRunning({ units }: Pick<HostFacts, 'units'>): boolean {
  return units[KEEPALIVED_UNIT]?.active ?? false;
}

/** null: lvsctl has never stopped it there. */
export function readKeepalivedRecord({ files }: HostFacts): KeepalivedRecord | null {
  const file = files[MANAGED_PATHS.keepalived];
  if (file === undefined || file.managed === null) return null;
  return { enabled: file.content.includes(`\n${RECORD_MARK} keepalived enabled\n`) };
}

/** The record comes first: whatever happens next, the way back is known. What an earlier run wrote down stays. */
export function buildStopKeepalivedCommands(facts: HostFacts, digest: OperationContext['digest']): Command[] {
  const { enabled = false } = facts.units[KEEPALIVED_UNIT] ?? {};
  const body = `# keepalived ran here before lvs-agent; \`lvsctl migrate HOST --back\` starts it again.
${RECORD_MARK} keepalived ${enabled ? 'enabled' : 'disabled'}
`;
  const record = createManagedFile(MANAGED_PATHS.keepalived, 0o644, body, digest);
  return [
    ...(readKeepalivedRecord(facts) === null ? [{ kind: 'write', ...record } satisfies Command] : []),
    runCommand('systemctl', 'disable', '--now', '--quiet', KEEPALIVED_UNIT),
  ];
}

/** As it was before. Without a record it is started, and not at boot. The record goes last, so that a run that was cut off finds it. */
export function buildStartKeepalivedCommands(facts: HostFacts): Command[] {
  return [
    ...(readKeepalivedRecord(facts)?.enabled ? [runCommand('systemctl', 'enable', '--quiet', KEEPALIVED_UNIT)] : []),
    runCommand('systemctl', 'start', KEEPALIVED_UNIT),
    { kind: 'remove', path: MANAGED_PATHS.keepalived },
  ];
}

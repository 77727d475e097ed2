/** Selects the state findings that answer the questions of single commands. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import { type DirectorView, isUnread } from '../../../model/status/director-view.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { concernsAnnouncement, hasCode } from './state-finding.ts';
import { verifyState } from './state-verification.ts';

/** Lists the alarms of `status`. Its tables show failing checks, and a result that is pending is no alarm. */
export function listAlarms(findings: readonly VerificationFinding[], views: readonly DirectorView[]): string[] {
  const isAlarm = (finding: VerificationFinding): boolean => {
    if (hasCode(finding, 'state.agent_unreadable'))
      return !views.filter(isUnread).find(({ director }) => director === finding.director)?.foreign;
    if (finding.severity === 'not-verified')
      return hasCode(finding, 'state.master_unknown', 'state.external_vip_unknown', 'state.announcer_unknown');
    // The agent has its own alarm for the rules of blocks.
    return !hasCode(finding, 'state.realserver_down', 'state.block_rules_failed');
  };
  return [...new Set(findings.filter(isAlarm).map(({ message }) => message))];
}

/**
 * Returns why a director could not serve its VIPs as MASTER, or null if it could. The health of realservers does not
 * count, because the director is not its cause.
 */
export function findDirectorProblem(config: Config, views: readonly DirectorView[], director: string): string | null {
  const own = config.instances.filter(({ speakers }) => speakers.some((speaker) => speaker.director === director));
  const problems = verifyState(config, views).filter((finding) => {
    if (finding.director === null)
      return own.some(({ name }) => name === finding.instance) && !hasCode(finding, 'state.unlisted_instance');
    if (finding.director !== director || concernsAnnouncement(finding)) return false;
    if (finding.service !== null) return hasCode(finding, 'state.table_not_programmed', 'state.keys_unsupported');
    return finding.severity !== 'warning' || hasCode(finding, 'state.not_applied', 'state.config_outdated');
  });
  return (problems.find((finding) => finding.director !== null) ?? problems[0])?.message ?? null;
}

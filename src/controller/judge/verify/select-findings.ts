/** Selects the state findings that answer the questions of single commands. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { type Finding, grade, hasCode } from '../../../model/finding.ts';
import { type DirectorView, isUnread } from '../../../model/status/director-view.ts';
import { formatMerged, mergeFindings } from './merge-findings.ts';
import { verifyState } from './state-verification.ts';

/** Lists the alarms of `status`. A director that still runs keepalived is none. */
export function listAlarms(findings: readonly Finding[], views: readonly DirectorView[]): string[] {
  const foreign = views.filter(isUnread).flatMap((view) => (view.foreign ? view.director : []));
  const alarms = mergeFindings(findings.filter((finding) => grade(finding, 'status') !== 'ignore'));
  return alarms
    .filter((finding) => !(hasCode(finding, 'state.agent_unreadable') && foreign.includes(finding.director ?? '')))
    .map(formatMerged);
}

/** null if it could serve as MASTER. The health of realservers does not count, as it is not their cause. */
export function findDirectorProblem(config: Config, views: readonly DirectorView[], director: string): string | null {
  const own = config.instances.filter(({ speakers }) => speakers.some((speaker) => speaker.director === director));
  const problems = verifyState(config, views).filter((finding) => {
    // A service that is not applied yet does not keep a director from serving the others.
    if (grade(finding, 'maintain') !== 'stop' || (finding.service !== null && finding.severity !== 'failure'))
      return false;
    return finding.director === null
      ? own.some(({ name }) => name === finding.instance)
      : finding.director === director;
  });
  return (problems.find((finding) => finding.director !== null) ?? problems[0])?.message ?? null;
}

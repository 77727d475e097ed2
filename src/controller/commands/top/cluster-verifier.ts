/** Presents the state findings in the health line of `lvsctl top`. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { type Finding, grade, hasCode } from '../../../model/finding.ts';
import { type DirectorView, isRead, isUnread } from '../../../model/status/director-view.ts';
import { formatMerged, type MergedFinding, mergeFindings } from '../../judge/verify/merge-findings.ts';
import { verifyState } from '../../judge/verify/state-verification.ts';
import { affectsClients } from '../../judge/verify/verdict.ts';
import { CONNECTING, NO_RECORD, type Problem } from '../../tui/data/live-cluster-state.ts';

export function findProblems(config: Config, views: readonly DirectorView[]): Problem[] {
  const findings = mergeFindings(verifyState(config, views).filter((finding) => grade(finding, 'top') !== 'ignore'));
  // After a start, every check is pending at once. The first one stands for all.
  const pending = findings.find((finding) => hasCode(finding, 'state.check_pending'));
  const describe = (finding: MergedFinding): Problem | [] => {
    if (hasCode(finding, 'state.agent_unreadable')) return describeUnread(finding, views);
    if (hasCode(finding, 'state.realserver_down')) return describeDown(finding, views);
    if (hasCode(finding, 'state.check_pending') && finding !== pending) return [];
    if (finding.severity === 'not-verified') return { severity: 'unknown', text: finding.message };
    const isFailing =
      grade(finding, 'top', () => finding.all.some((own) => affectsClients(config, own, views))) === 'stop';
    return { severity: isFailing ? 'failing' : 'degraded', text: formatMerged(finding) };
  };
  const problems = findings.toSorted((a, b) => CAUSES.indexOf(b.code) - CAUSES.indexOf(a.code)).flatMap(describe);
  return mergeDirectors(problems, views);
}

/** Turns `lb1: TEXT` and `lb2: TEXT` into `lb1, lb2: TEXT`. */
function mergeDirectors(problems: readonly Problem[], views: readonly DirectorView[]): Problem[] {
  const split = problems.map(({ severity, text }) => {
    const director = views.find((view) => text.startsWith(`${view.director}: `))?.director;
    return { severity, director, text: director === undefined ? text : text.slice(director.length) };
  });
  return [...Map.groupBy(split, ({ severity, text }) => `${severity} ${text}`).values()].flatMap((same) =>
    same.slice(0, 1).map(({ severity, text }) => {
      const directors = new Set(same.flatMap(({ director }) => director ?? []));
      return { severity, text: `${[...directors].join(', ')}${text}` };
    }),
  );
}

/** These come first, the last one at the top, because they are often the cause of the other problems. */
const CAUSES = ['state.realserver_down', 'state.agent_unreadable'];

function describeUnread({ director, message }: Finding, views: readonly DirectorView[]): Problem {
  const view = views.filter(isUnread).find((candidate) => candidate.director === director);
  if (view?.silence === CONNECTING) return { severity: 'unknown', text: `connecting to ${director}` };
  return { severity: view?.foreign || view?.silence.startsWith(NO_RECORD) ? 'unknown' : 'degraded', text: message };
}

function describeDown(
  { realserver, evidence, directors, services }: MergedFinding,
  views: readonly DirectorView[],
): Problem {
  const where = services.length > 2 ? `${services.length} services` : services.join(' and ');
  const seenBy = directors.length < views.filter(isRead).length ? ` on ${directors.join(', ')}` : '';
  return { severity: 'degraded', text: `${realserver} is down in ${where}${seenBy}: ${evidence}` };
}

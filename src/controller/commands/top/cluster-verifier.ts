/** Presents the state findings in the health line of `lvsctl top`. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { type DirectorView, findReadState, isRead, isUnread } from '../../../model/status/director-view.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { showsDeadApplication } from '../../judge/verify/application-state.ts';
import { hasCode } from '../../judge/verify/state-finding.ts';
import { verifyState } from '../../judge/verify/state-verification.ts';
import { servesClients } from '../../judge/verify/verdict.ts';
import { CONNECTING, type Problem } from '../../tui/data/live-cluster-state.ts';

export function findProblems(config: Config, views: readonly DirectorView[]): Problem[] {
  const findings = verifyState(config, views);
  // After a start, every check is pending at once. The first one stands for all.
  const pending = findings.find((finding) => hasCode(finding, 'state.check_pending'));
  const others = findings.filter(
    (finding) =>
      finding === pending ||
      !hasCode(finding, 'state.check_pending', 'state.agent_unreadable', 'state.realserver_down'),
  );
  return [
    // A silent director comes first, because it is often the cause of the other problems.
    ...findings
      .filter((finding) => hasCode(finding, 'state.agent_unreadable'))
      .map((finding) => describeUnread(finding, views)),
    ...summarizeDownRealservers(findings, views),
    ...others.map((finding) => ({ severity: getSeverity(config, finding, views), text: finding.message })),
  ];
}

function describeUnread({ director, message }: VerificationFinding, views: readonly DirectorView[]): Problem {
  const view = views.filter(isUnread).find((candidate) => candidate.director === director);
  if (view?.silence === CONNECTING) return { severity: 'unknown', text: `connecting to ${director}` };
  return { severity: view?.foreign ? 'unknown' : 'degraded', text: message };
}

/** Returns one sentence per realserver, however many services and directors see it fail. */
function summarizeDownRealservers(findings: readonly VerificationFinding[], views: readonly DirectorView[]): Problem[] {
  const down = findings.filter((finding) => hasCode(finding, 'state.realserver_down'));
  return [...Map.groupBy(down, ({ message }) => message.split(' ', 1)[0])].map(([label, own]) => {
    const services = [...new Set(own.map(({ service }) => service))];
    const directors = [...new Set(own.map(({ director }) => director))];
    const where = services.length > 2 ? `${services.length} services` : services.join(' and ');
    const seenBy = directors.length < views.filter(isRead).length ? ` on ${directors.join(', ')}` : '';
    return {
      severity: 'degraded',
      text: `${label} is down in ${where}${seenBy}${own[0]?.message.replace(/^.*?(?=: )/, '')}`,
    };
  });
}

function getSeverity(
  config: Config,
  finding: VerificationFinding,
  views: readonly DirectorView[],
): Problem['severity'] {
  if (finding.severity === 'not-verified') return 'unknown';
  if (hasCode(finding, 'state.master_command_failed') || showsDeadApplication(finding, views)) return 'failing';
  return finding.severity === 'failure' && affectsClients(config, finding, views) ? 'failing' : 'degraded';
}

/** A failure on a director that serves no clients would affect them only after a failover. */
function affectsClients(config: Config, finding: VerificationFinding, views: readonly DirectorView[]): boolean {
  if (finding.director === null || hasCode(finding, 'state.route_missing', 'state.external_gateway_elsewhere'))
    return true;
  const state = findReadState(views, finding.director);
  if (state == null || !hasCode(finding, 'state.no_healthy_realserver', 'state.table_not_programmed')) return false;
  return config.services.some(
    (service) =>
      (finding.service === null || service.name === finding.service) && servesClients(config, state, service),
  );
}

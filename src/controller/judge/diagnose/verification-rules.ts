/** Presents the failures and warnings of the cluster verification as findings of `lvsctl doctor`. Does no I/O. */
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { isNotice } from '../verify/state-finding.ts';
import type { ClusterEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

const STEPS: Readonly<Record<string, Finding['step']>> = {
  'state.address_conflict': 'arp',
  'state.external_gateway_elsewhere': 'answer',
  'state.block_too_wide': 'ipvs',
  'state.block_rules_failed': 'ipvs',
  'state.blocks_unsupported': 'ipvs',
  'state.not_applied': 'host',
  'state.keys_unsupported': 'host',
  'state.service_disabled': 'checks',
  'state.peer_not_heard': 'host',
  'state.key_not_replaced': 'host',
  'state.table_not_programmed': 'ipvs',
  'state.no_healthy_realserver': 'checks',
  'state.realserver_down': 'checks',
  'path.external_vip_unanswered': 'arp',
  'path.traffic_captured': 'ipvs',
  'path.answer_dropped': 'answer',
  'path.answer_bypasses_director': 'answer',
  'path.handshakes_stalled': 'answer',
  'path.handshakes_failed': 'answer',
};

/** These warnings do not stop a change. They are still problems that an operator must fix. */
const PROBLEM_WARNINGS = new Set([
  'state.master_command_failed',
  'state.command_out_of_order',
  'state.key_not_replaced',
  'state.realserver_down',
  'path.probe_failed',
  'path.not_listening',
  'path.vip_missing',
  'path.unmanaged_no_answer',
]);

export function diagnoseVerification({ verification }: ClusterEvidence): Finding[] {
  // Every director finds the fault of a realserver. It is reported once.
  const groups = Map.groupBy(
    verification.filter(({ severity }) => severity !== 'not-verified'),
    ({ code, service, realserver, message }) => `${code} ${service} ${realserver ?? message}`,
  );
  return [...groups.values()].flatMap((group) => {
    const worst = group.find(({ severity }) => severity === 'failure') ?? group[0];
    return worst === undefined
      ? []
      : [toDoctorFinding(worst, [...new Set(group.flatMap(({ director }) => director ?? []))])];
  });
}

function toDoctorFinding(finding: VerificationFinding, directors: readonly string[]): Finding {
  const { code, severity, director, service, realserver, message, hints } = finding;
  const isPath = code.startsWith('path.');
  const source = isPath ? 'path verification through' : 'state of';
  const events = realserver === null ? [] : [`lvsctl events --realserver ${realserver}`];
  return {
    code,
    step: STEPS[code] ?? (isPath ? 'realserver' : isNotice(finding) ? 'host' : 'owner'),
    severity: severity === 'failure' || PROBLEM_WARNINGS.has(code) ? 'problem' : 'remark',
    host: realserver ?? director,
    service,
    what: message,
    seen: `${source} ${directors.join(', ') || 'all directors'}`,
    mend: hints.length > 0 ? hints : events,
  };
}

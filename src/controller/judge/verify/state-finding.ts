/** The codes of the state verification, and the constructor of its findings. */
import type { VerificationFinding } from '../../../model/status/verification.ts';

/** Conditions that a change causes for a moment, or that it cannot affect. Its verification leaves them out. */
const NOTICE_SEVERITIES = {
  'state.agent_alarm': 'warning',
  'state.held': 'warning',
  'state.stale_drain': 'warning',
  'state.removal_pending': 'warning',
  'state.config_outdated': 'warning',
  'state.config_on_trial': 'warning',
  'state.sync_off': 'warning',
  'state.unlisted_instance': 'warning',
  'state.takeover_pending': 'not-verified',
} as const;

const ANNOUNCEMENT_SEVERITIES = {
  'state.not_announced': 'failure',
  'state.route_not_exported': 'failure',
  'state.announcement_pending': 'failure',
  'state.announcer_unknown': 'not-verified',
  'state.routes_unknown': 'not-verified',
  'state.few_announcers': 'warning',
  'state.withdrawn': 'warning',
  'state.withdrawn_on_request': 'warning',
  'state.session_down': 'warning',
  'state.bfd_down': 'warning',
  'state.no_share': 'warning',
  'state.tables_differ': 'warning',
} as const;

const SEVERITIES = {
  ...NOTICE_SEVERITIES,
  ...ANNOUNCEMENT_SEVERITIES,
  'state.agent_unreadable': 'not-verified',
  'state.not_applied': 'warning',
  'state.trial_undone': 'failure',
  'state.vrrp_not_running': 'failure',
  'state.fault': 'failure',
  'state.address_conflict': 'failure',
  'state.route_missing': 'failure',
  'state.tracker_pending': 'not-verified',
  'state.tracker_down': 'failure',
  'state.master_command_pending': 'not-verified',
  'state.master_command_failed': 'warning',
  'state.command_out_of_order': 'warning',
  'state.confirm_denied': 'failure',
  'state.confirm_unknown': 'warning',
  'state.vip_pending': 'not-verified',
  'state.no_master': 'failure',
  'state.master_unknown': 'not-verified',
  'state.multiple_masters': 'failure',
  'state.master_not_heard': 'failure',
  'state.peer_not_heard': 'failure',
  'state.key_not_replaced': 'warning',
  'state.external_vip_missing': 'failure',
  'state.external_vip_unknown': 'not-verified',
  'state.external_vip_duplicated': 'warning',
  'state.external_gateway_elsewhere': 'failure',
  'state.table_not_programmed': 'failure',
  'state.no_healthy_realserver': 'failure',
  'state.role_lost': 'failure',
  'state.check_unproven': 'failure',
  'state.keys_unsupported': 'failure',
  'state.service_disabled': 'warning',
  'state.realserver_down': 'warning',
  'state.block_too_wide': 'warning',
  'state.block_rules_failed': 'warning',
  'state.blocks_unsupported': 'warning',
  'state.check_pending': 'not-verified',
} as const satisfies Record<string, VerificationFinding['severity']>;

export type StateCode = keyof typeof SEVERITIES;

type Subject = Partial<Pick<VerificationFinding, 'director' | 'instance' | 'service' | 'realserver'>>;

export function createStateFinding(
  code: StateCode,
  { director = null, instance = null, service = null, realserver = null }: Subject,
  message: string,
  hints: readonly string[] = [],
): VerificationFinding {
  return { code, severity: SEVERITIES[code], director, instance, service, realserver, message, hints: [...hints] };
}

export function hasCode(finding: VerificationFinding, ...codes: readonly StateCode[]): boolean {
  return codes.some((code) => code === finding.code);
}

export function isNotice({ code }: VerificationFinding): boolean {
  return code in NOTICE_SEVERITIES;
}

export function concernsAnnouncement({ code }: VerificationFinding): boolean {
  return code in ANNOUNCEMENT_SEVERITIES;
}

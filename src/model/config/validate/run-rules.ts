/** Runs the validation rules, which find settings that are well-formed but conflict or cannot work. */

import type { ProblemReporter } from '../problem-reporter.ts';
import type { RawProblem } from '../validation-problem.ts';
import { FAMILY_RULES } from './address-family-rules.ts';
import { ADDRESS_RULES } from './address-rules.ts';
import { ALERT_RULES } from './alert-rules.ts';
import { ANNOUNCED_SERVICE_RULES } from './announced-service-rules.ts';
import { APPLICATION_RULES } from './application-rules.ts';
import { BGP_RULES } from './bgp-rules.ts';
import { CONNECTION_SYNC_RULES } from './connection-sync-rules.ts';
import { DATABASE_RULES } from './database-rules.ts';
import { DISTRIBUTION_RULES } from './distribution-rules.ts';
import { LISTENER_RULES } from './listen-address-rules.ts';
import { LOCAL_REALSERVER_RULES } from './local-realserver-rules.ts';
import { NAT_RULES } from './nat-rules.ts';
import { REALSERVER_RULES } from './realserver-rules.ts';
import { RESTART_RULES } from './restart-rules.ts';
import { ROLE_AND_STANDBY_RULES } from './role-and-standby-rules.ts';
import type { Rule, RuleContext } from './rule.ts';
import { SCHEDULER_RULES } from './scheduler-rules.ts';
import { SHARE_RULES } from './share-rules.ts';
import { SORRY_AND_QUORUM_RULES } from './sorry-and-quorum-rules.ts';
import { SYNC_GROUP_RULES } from './sync-group-rules.ts';
import { TRACKER_RULES } from './tracker-rules.ts';
import { TRACKER_WEIGHT_RULES } from './tracker-weight-rules.ts';
import { TUNNEL_RULES } from './tunnel-rules.ts';
import { UNMANAGED_RULES } from './unmanaged-rules.ts';
import { UNUSED_KEY_RULES } from './unused-key-rules.ts';
import { IN_PATH_RULES } from './via-vip-probe-rules.ts';
import { VIRTUAL_MAC_RULES } from './virtual-mac-rules.ts';
import { INSTANCE_RULES } from './vrrp-instance-rules.ts';
import { WEIGHT_CHANGE_RULES } from './weight-change-rules.ts';

const RULES: readonly Rule[] = [
  ...ADDRESS_RULES,
  ...UNMANAGED_RULES,
  ...BGP_RULES,
  ...ANNOUNCED_SERVICE_RULES,
  ...INSTANCE_RULES,
  ...VIRTUAL_MAC_RULES,
  ...TRACKER_RULES,
  ...TRACKER_WEIGHT_RULES,
  ...APPLICATION_RULES,
  ...SYNC_GROUP_RULES,
  ...LISTENER_RULES,
  ...FAMILY_RULES,
  ...SCHEDULER_RULES,
  ...WEIGHT_CHANGE_RULES,
  ...SHARE_RULES,
  ...DISTRIBUTION_RULES,
  ...RESTART_RULES,
  ...REALSERVER_RULES,
  ...LOCAL_REALSERVER_RULES,
  ...TUNNEL_RULES,
  ...IN_PATH_RULES,
  ...NAT_RULES,
  ...SORRY_AND_QUORUM_RULES,
  ...ROLE_AND_STANDBY_RULES,
  ...DATABASE_RULES,
  ...CONNECTION_SYNC_RULES,
  ...ALERT_RULES,
  ...UNUSED_KEY_RULES,
];

/** The problems that were found before the validation rules run: invalid values and undefined names. */
export interface EarlierFindings {
  readonly values: readonly RawProblem[];
  readonly names: readonly RawProblem[];
}

export function runValidationRules(context: RuleContext, earlier: EarlierFindings): void {
  for (const { requires, requiresValidNames, check } of RULES) {
    const before = requiresValidNames ? [...earlier.values, ...earlier.names] : earlier.values;
    const invalidPaths = before.flatMap(listInvalidPaths);
    if (requires.some((section) => invalidPaths.some(([first]) => first === section))) continue;
    check({ ...context, report: skipInvalidEntries(context.report, invalidPaths) });
  }
}

/**
 * Returns the parts of the topology, as key paths, that later validation rules cannot rely on because of this error.
 * For a misspelled section such as `servces`, the result also includes the intended section `services`.
 */
function listInvalidPaths({ path, suggestion }: RawProblem): string[][] {
  const steps = path.split(/[.[]/);
  return steps.length === 1 && suggestion !== null ? [steps, [suggestion]] : [steps];
}

/**
 * Wraps `report` so that it ignores problems in a topology entry (such as `services.http`) that already has errors.
 * Such an entry may be only partly parsed, so further problems could be false.
 */
function skipInvalidEntries(report: ProblemReporter, invalidPaths: readonly (readonly string[])[]): ProblemReporter {
  return (steps, message, hint) => {
    const [section, entry] = steps.map(String);
    const hidden = invalidPaths.some(
      ([first, second]) => first === section && (second === undefined || second === entry),
    );
    if (!hidden) report(steps, message, hint);
  };
}

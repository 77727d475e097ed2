/**
 * Compares a host's current state with its desired state, and computes the commands that remove the differences. The
 * commands must run in this order:
 * 1. Removals. VIPs are removed first, then their ARP sysctls, and then the file that lists both. A firewalld rule
 *    is removed only after its replacement has loaded.
 * 2. Additions. Tunnels and their sysctls are added before VIPs.
 * 3. Changes to systemd services.
 */

import type { Command } from '../../transport/shell/command.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { agentReleaseOperation } from './agent-release.ts';
import { agentOperation } from './agent-service.ts';
import { renewBfdPort } from './bfd-port.ts';
import { configureBird, restoreBird } from './bird-service.ts';
import { addOtherShares } from './cluster-shares.ts';
import { scriptUserOperation } from './create-script-user.ts';
import { hostRouteOperation } from './default-route.ts';
import {
  addFirewalldRules,
  addReplacingFirewalldRules,
  firewallOperation,
  removeFirewalldRules,
} from './firewall/operation.ts';
import { ftpHelperOperation } from './ftp-helper.ts';
import type { Change, Operation, OperationContext, OperationResult } from './host-operation-interface.ts';
import { kernelModulesOperation } from './kernel-modules.ts';
import { managedFilesOperation } from './managed-files.ts';
import { addReturnRoute, removeReturnRoute } from './nat-return-route.ts';
import { peerSyncKeyOperation } from './peer-sync-key.ts';
import { realserverUnitOperation, stopRouteWatcher } from './realserver-systemd-unit.ts';
import { addVips, removeVips } from './realserver-vips.ts';
import { addReplyMarks, removeReplyMarks } from './reply-marks.ts';
import { loadRetryRules, removeRetryRules, restartUnitsOperation } from './restart-support.ts';
import { restoreSysctls, setSysctls } from './sysctls.ts';
import { tunnelMssOperation } from './tunnel-mss.ts';
import { addTunnels, removeTunnels } from './tunnels.ts';
import { removeUnconfinedService, startUnconfinedService } from './unconfined-service.ts';
import { staleHoldsOperation } from './vrrp-holds.ts';

const OPERATIONS: readonly Operation[] = [
  stopRouteWatcher,
  removeVips,
  removeTunnels,
  removeReplyMarks,
  removeRetryRules,
  removeReturnRoute,
  hostRouteOperation,
  restoreSysctls,
  tunnelMssOperation,
  addReplacingFirewalldRules,
  removeFirewalldRules,
  managedFilesOperation,
  ftpHelperOperation,
  kernelModulesOperation,
  firewallOperation,
  addFirewalldRules,
  addTunnels,
  setSysctls,
  addVips,
  addReturnRoute,
  addReplyMarks,
  realserverUnitOperation,
  loadRetryRules,
  restartUnitsOperation,
  scriptUserOperation,
  agentReleaseOperation,
  peerSyncKeyOperation,
  startUnconfinedService,
  configureBird,
  renewBfdPort,
  agentOperation,
  restoreBird,
  removeUnconfinedService,
  staleHoldsOperation,
];

/**
 * The operations that see only the needs of this cluster, so that a run never adds or repairs a setting of another
 * cluster on the host. The other operations see the needs of all clusters, so that they keep those settings.
 */
const OWN_OPERATIONS: readonly Operation[] = [kernelModulesOperation, addTunnels, setSysctls, addVips, addReturnRoute];

/** A step that prints `done` as a progress line when it has succeeded. */
export type ReportedStep = Step & { readonly done?: string };

export interface HostChanges {
  readonly changes: readonly Change[];
  /** The commands by area, such as sysctls or VIPs. An area without commands is omitted. */
  readonly steps: readonly ReportedStep[];
  /** For each configuration area that needs no change (such as sysctls or VIPs), the reason why. */
  readonly reasons: Readonly<Record<string, string>>;
}

/** The planned changes and commands for one configuration area of a host, such as its sysctls or VIPs. */
export interface OperationDiff {
  readonly name: string;
  readonly changes: readonly Change[];
  readonly commands: readonly Command[];
}

export function listOperationDiffs(desired: DesiredHost, facts: HostFacts, context: OperationContext): OperationDiff[] {
  return decideOperations(desired, facts, context).flatMap(([{ name }, outcome]) =>
    'changes' in outcome && outcome.changes.length > 0 ? [{ name, ...outcome }] : [],
  );
}

function decideOperations(
  desired: DesiredHost,
  facts: HostFacts,
  context: OperationContext,
): (readonly [Operation, OperationResult])[] {
  const shared = addOtherShares(desired, facts);
  return OPERATIONS.map((operation) => [
    operation,
    operation.decide(OWN_OPERATIONS.includes(operation) ? desired : shared, facts, context),
  ]);
}

export function planHostChanges(desired: DesiredHost, facts: HostFacts, context: OperationContext): HostChanges {
  const outcomes = decideOperations(desired, facts, context);
  return {
    changes: outcomes.flatMap(([, outcome]) => ('changes' in outcome ? outcome.changes : [])),
    steps: outcomes.flatMap(([{ name, done }, outcome]) =>
      'commands' in outcome && outcome.commands.length > 0 ? [{ name, done, commands: outcome.commands }] : [],
    ),
    reasons: Object.fromEntries(
      outcomes.flatMap(([{ name }, outcome]) => ('nothing' in outcome ? [[name, outcome.nothing]] : [])),
    ),
  };
}

/** Decides whether an updated director is ready, so that the apply can continue with the next one. */

import { PEER_SYNC_PORT } from '../../../model/config/peer-sync-settings.ts';
import { type Finding, hasCode } from '../../../model/finding.ts';
import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import { formatUndoneTrial } from '../../../model/status/trial.ts';
import { lacksTrackedRole } from '../../../model/status/vrrp-tracker-status.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { AgentFacts } from '../../host/facts/agent-status.ts';
import type { OperationContext } from '../../host/operations/host-operation-interface.ts';
import { verifyTable } from '../../judge/verify/service-state.ts';
import { ALLOW_VRRP_HINT, verifyMember } from '../../judge/verify/vrrp-state.ts';
import { listJoiningInstances } from './join-instances.ts';
import { findUndoneTrial } from './trials.ts';

export type Readiness =
  | { readonly ready: true }
  /** The director is not ready. `final` means that waiting longer will not help, and `hints` suggest a fix. */
  | { readonly ready: false; readonly why: string; readonly final: boolean; readonly hints?: readonly string[] };

/**
 * Checks whether an updated director is ready, so that the apply can continue with the next director.
 * @param pinned - instances that are forced to stay BACKUP because their new VRRP settings are incompatible with those
 * of the MASTER. They cannot receive advertisements until the MASTER is updated too.
 * @param faulty - instances that did not work before the update either. The update may be what repairs them, once it has
 * reached the other directors.
 */
export function checkReadiness(
  wanted: DesiredHost,
  agent: AgentFacts | null,
  context: OperationContext,
  pinned: readonly string[] = [],
  faulty: readonly string[] = [],
): Readiness {
  const { configHash, release } = context;
  const state = agent?.state;
  if (!state) return notReady(`the agent is not responding: ${agent?.silence ?? 'it is not running'}`);
  const { config } = state;
  if (config.error !== null && config.hash !== configHash) {
    return {
      ready: false,
      why: `the agent rolled back to its last good configuration: ${config.error}`,
      final: true,
    };
  }
  const undone = findUndoneTrial(state, configHash);
  if (undone !== undefined) return { ready: false, why: formatUndoneTrial(undone), final: true };
  if (config.hash !== configHash) return notReady('the agent has not loaded the new configuration yet');
  if (release !== null && state.release !== release)
    return notReady(`the agent still runs release ${state.release.slice(0, 12)}`);
  const [table] = wanted.director?.usesIpvs ? verifyTable(wanted.host, state) : [];
  if (table !== undefined) return notReady(omitHost(table));
  const old = findOutdatedVrrpRelease(state, agent, context);
  if (old !== null) return notReady(`the VRRP process still runs release ${old.slice(0, 12)}`);
  const vrrp = checkVrrpReadiness(wanted, state, pinned, faulty);
  return vrrp.ready ? checkFirstResults(state) : vrrp;
}

/**
 * Checks whether the VRRP process still runs old code after an upgrade. If so, returns the agent release that the
 * process runs. Returns null if that release has the same VRRP program files as the new release.
 */
function findOutdatedVrrpRelease(
  { vrrp }: AgentState,
  agent: AgentFacts,
  { release, vrrpParts }: OperationContext,
): string | null {
  if (vrrp.release === undefined || vrrp.release === release) return null;
  return agent.vrrpParts[vrrp.release] === vrrpParts ? null : vrrp.release;
}

/**
 * How long to wait for the first health check results. Without results, the director has no realservers to use. The
 * VRRP process uses the same timeout.
 */
const FIRST_RESULT_TIMEOUT_MS = 10_000;

function checkFirstResults({ checks, at }: AgentState): Readiness {
  const pending = checks.find(({ verdict, since }) => verdict === 'unknown' && at - since < FIRST_RESULT_TIMEOUT_MS);
  return pending === undefined ? { ready: true } : notReady(`check ${pending.check} has no result yet`);
}

/**
 * How long another host may use a VIP before the conflict counts as permanent. The director repeats its duplicate
 * address detection every few seconds. A temporary conflict therefore clears within this time.
 */
const ADDRESS_CONFLICT_TIMEOUT_MS = 10_000;

/** How long a joining director may take to hear the MASTER, in addition to the master-down interval. */
const JOIN_TIMEOUT_MS = 10_000;

/** Reports the director as not ready while a joining instance is held because it has not heard the MASTER. */
function checkJoin(instance: InstanceState, agent: AgentState): Readiness | null {
  const { name, state, since, advertIntervalMs, owners = [] } = instance;
  const isHeld = listJoiningInstances(agent).includes(name);
  // A director that does not hear the MASTER detects an address conflict with it, and goes to FAULT.
  if (!isHeld || (state === 'FAULT' && owners.length === 0)) return null;
  return {
    ready: false,
    why: `VRRP instance ${name} receives no advertisements (IP protocol 112) from the MASTER, so this director does not take the VIPs`,
    final: instance.advertsReceived === 0 && agent.at - since >= JOIN_TIMEOUT_MS + 4 * advertIntervalMs,
    hints: [`${ALLOW_VRRP_HINT}, and also peer sync (UDP port ${PEER_SYNC_PORT})`],
  };
}

function checkVrrpReadiness(
  wanted: DesiredHost,
  state: AgentState,
  pinned: readonly string[],
  faulty: readonly string[],
): Readiness {
  const instances = wanted.director?.instances ?? [];
  if (instances.length > 0 && !state.vrrp.alive) return notReady('the VRRP process is not responding');
  for (const { name, groupMembers = [] } of instances) {
    const instance = state.vrrp.instances.find((candidate) => candidate.name === name);
    if (instance === undefined || instance.state === 'INIT') return notReady(`VRRP instance ${name} has not started`);
    if (faulty.includes(name)) continue;
    // A new member of a sync group gets its MASTER only when the MASTER of the group has the new configuration too.
    const group = state.vrrp.instances.filter((other) => other === instance || groupMembers.includes(other.name));
    // The director that has the role may be the last one to get the configuration.
    const needsNoMaster = group.some(
      (other) => (other.state === 'BACKUP' && other.master !== null) || lacksTrackedRole(other),
    );
    const problem = checkInstance(instance, state, { isPinned: pinned.includes(name), needsNoMaster });
    if (problem !== null) return problem;
  }
  return { ready: true };
}

/** Of the instance's findings, only an address conflict stops the apply here, because it would hit the next director too. */
function checkInstance(
  instance: InstanceState,
  agent: AgentState,
  { isPinned, needsNoMaster }: { readonly isPinned: boolean; readonly needsNoMaster: boolean },
): Readiness | null {
  const { director, at } = agent;
  const joining = isPinned ? null : checkJoin(instance, agent);
  if (joining !== null) return joining;
  const conflict = verifyMember(instance.name, { director, at, instance }, []).find((finding) =>
    hasCode(finding, 'state.address_conflict'),
  );
  if (conflict !== undefined && instance.state === 'FAULT')
    return {
      ready: false,
      why: omitHost(conflict),
      final: at - instance.since >= ADDRESS_CONFLICT_TIMEOUT_MS,
      hints: conflict.hints,
    };
  if (isPinned || instance.state !== 'BACKUP' || instance.master !== null || needsNoMaster) return null;
  const gate = instance.waitingFor ? ` and is waiting for ${instance.waitingFor}` : '';
  return notReady(`VRRP instance ${instance.name} receives no advertisements from a MASTER${gate}`);
}

/**
 * Lists the instances that are held as BACKUP because they have not yet received an advertisement from the MASTER, and
 * the instances whose VIPs another host uses.
 */
export function listFaultyInstances(agent: AgentFacts | null): string[] {
  const state = agent?.state;
  if (!state) return [];
  const joining = listJoiningInstances(state);
  return state.vrrp.instances.flatMap(({ name, owners = [] }) =>
    joining.includes(name) || owners.length > 0 ? [name] : [],
  );
}

/** The apply puts the host name before every message itself. */
function omitHost({ director, message }: Finding): string {
  return message.replace(`${director} `, '');
}

function notReady(why: string): Readiness {
  return { ready: false, why, final: false };
}

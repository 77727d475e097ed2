/**
 * Moves the VIPs off a director before its VRRP daemon stops, and verifies afterwards that every instance has one
 * MASTER.
 */
import type { Config } from '../../../model/config/config.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { buildMixedConfig } from '../../host/desired/keepalived-peer-config.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import { failHost, type HostRun, type Run, reportActivity, runSteps } from '../apply/execute-host-commands.ts';
import { applyDirector } from '../apply/update-directors.ts';
import { createHostFailure } from '../host-failure.ts';
import { handOverToAgent } from './agent-hand-over.ts';
import { findHeldInstances, listMasterAddresses } from './director-state.ts';
import {
  buildConfigStep,
  findSuccessor,
  formatMovingInstances,
  getHostName,
  hasAllMovingVips,
  hasAnyMovingVips,
  type MigrationContext,
  waitForAddresses,
} from './migration-state.ts';
import { withRaisedPriority } from './raise-priority.ts';
import { getDeparture, withRelay } from './relay-connections.ts';

/**
 * Moves the VIPs from this director's keepalived to the agent on another director. That agent gets a higher VRRP
 * priority, so that it preempts keepalived.
 * @param raisedRun - used to send the temporary configuration with the higher priority
 * @param finalRun - used to restore the normal priority if the takeover fails
 */
export async function preemptKeepalived(context: MigrationContext, raisedRun: Run, finalRun: Run): Promise<boolean> {
  const { config, run, host } = context;
  const successor = findSuccessor(context);
  if (successor === undefined) return true;
  const name = getHostName(successor);
  reportActivity(run, successor, `taking over ${formatMovingInstances(context)}`);
  const raised = withRaisedPriority(buildMixedConfig(config, context.keepalived), name);
  const hasMoved = await withRelay(context, getDeparture(context, successor), async (relay) => {
    await relay.start();
    if (!(await runSteps(run, successor, [buildConfigStep(raised, name, raisedRun)]))) return false;
    const isTaken = (): boolean => hasAllMovingVips(context, successor) && !hasAnyMovingVips(context, host);
    if (!(await waitForAddresses(context, [successor, host], isTaken))) return false;
    await relay.finish();
    return true;
  });
  if (successor.failure !== null) return false;
  if (hasMoved) {
    run.emit({ type: 'changed', host: name, what: `became MASTER of ${formatMovingInstances(context)}`, changes: [] });
    return true;
  }
  await applyDirector(finalRun, successor);
  const failure = `did not take over ${formatMovingInstances(context)}; keepalived keeps running on ${getHostName(host)}.`;
  return failHost(
    run,
    successor,
    createHostFailure(name, failure, ["run lvsctl status to check whether it receives keepalived's advertisements"]),
  );
}

/**
 * Makes this director's agent give up the MASTER role. The successor adds the VIPs before this director removes them.
 */
export async function stepDown(context: MigrationContext): Promise<boolean> {
  const { migration, run, host } = context;
  const successor = findSuccessor(context);
  const isAgent = successor?.facts.units[AGENT_UNIT]?.active ?? false;
  const hasSteppedDown =
    successor !== undefined && isAgent
      ? await handOverToAgent(context, successor)
      : await withRelay(context, getDeparture(context, successor), async (relay) => {
          await relay.start();
          if (!(await stepDownToKeepalived(context))) return false;
          await relay.finish();
          return true;
        });
  if (!hasSteppedDown) return false;
  const isTaken = (): boolean =>
    !hasAnyMovingVips(context, host) && (successor === undefined || hasAllMovingVips(context, successor));
  if (await waitForAddresses(context, successor === undefined ? [host] : [host, successor], isTaken)) return true;
  const failure = `no director took over ${formatMovingInstances(context)}, so lvs-agent keeps running on this host.`;
  return failHost(run, host, createHostFailure(getHostName(host), failure, [formatJournalHint(migration.taker)]));
}

/** Makes this director's agent give up the MASTER role to a director that runs keepalived. */
async function stepDownToKeepalived({ migration, run, host }: MigrationContext): Promise<boolean> {
  for (const instance of migration.moving) {
    if (!isMaster(host, instance)) continue;
    reportActivity(run, host, `stepping down as MASTER of ${instance}`);
    const request = buildAgentRequest('POST', '/v1/yield', `${JSON.stringify({ instance })}\n`);
    if (!(await runSteps(run, host, [{ name: AGENT_STEP, commands: [request] }]))) return false;
  }
  return true;
}

export function formatJournalHint(successor: string | null): string {
  return `run on ${successor ?? 'the other director'}: journalctl -u keepalived`;
}

function isMaster({ facts }: HostRun, instance: string): boolean {
  return facts.agent?.state?.vrrp.instances.find(({ name }) => name === instance)?.state === 'MASTER';
}

/**
 * Checks that the VIPs of each VRRP instance are on exactly one director. Finding them on no director is accepted only
 * if lvsctl cannot see all VRRP routers. That is the case if a director could not be read, or if there are routers that
 * lvsctl does not manage.
 */
export async function verifySingleMaster(context: MigrationContext): Promise<boolean> {
  const { config, run, host, others } = context;
  const all = [host, ...others];
  const owners = (instance: string): string[] =>
    all.flatMap((hostRun) =>
      findHeldInstances(config, getHostName(hostRun), hostRun.facts).includes(instance) ? [getHostName(hostRun)] : [],
    );
  const mayBeHeldElsewhere =
    run.absent.length > 0 || config.instances.some(({ foreignPeers }) => foreignPeers.length > 0);
  const isRight = (count: number): boolean => count === 1 || (count === 0 && mayBeHeldElsewhere);
  const findInvalidInstance = () =>
    config.instances.find(
      (instance) => listMasterAddresses(instance).length > 0 && !isRight(owners(instance.name).length),
    )?.name;
  const conflictDeadline = performance.now() + getConflictTimeoutMs(config);
  const isConflict = (): boolean =>
    performance.now() > conflictDeadline && config.instances.some(({ name }) => owners(name).length > 1);
  const isRead = await waitForAddresses(context, all, () => findInvalidInstance() === undefined || isConflict());
  const instance = findInvalidInstance();
  if (instance === undefined) return isRead;
  const holders = owners(instance);
  const failure =
    holders.length === 0
      ? `no director has the VIPs of ${instance}.`
      : `several directors have the VIPs of ${instance}: ${holders.join(' and ')}.`;
  return failHost(
    run,
    host,
    createHostFailure(getHostName(host), failure, ['run lvsctl status to see the VRRP state of each director']),
  );
}

/** Two MASTERs disturb clients, and one advertisement resolves them. They are therefore tolerated only briefly. */
function getConflictTimeoutMs({ instances }: Config): number {
  return Math.max(0, ...instances.map(({ advertIntervalMs }) => 4 * advertIntervalMs)) + 1_000;
}

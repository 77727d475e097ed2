/**
 * Moves the VIPs off a director before its VRRP daemon stops, and verifies afterwards that every instance has one
 * MASTER.
 */

import type { Config } from '../../../model/config/config.ts';
import { RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { buildMixedConfig } from '../../host/desired/keepalived-peer-config.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { createHostFailure, HostError, toHostFailure } from '../../reach/host-failure.ts';
import { toDirectorView } from '../../reach/read-director.ts';
import { buildConfigStep } from '../../steps/clean-host/agent-shutdown-config.ts';
import { handOver } from '../../steps/failover/failover.ts';
import { listHandOverAddresses } from '../../steps/failover/failover-move.ts';
import { FailoverRefusedError, planFailover } from '../../steps/failover/failover-plan.ts';
import { describeResyncing, listCaveats, RESYNCING_HINT } from '../../steps/failover/hand-over-result.ts';
import { failHost, type HostRun, type Run, reportActivity, runSteps } from '../../steps/run/run.ts';
import { refreshAgent } from '../../steps/run/wait-for-agents.ts';
import { applyDirector } from '../../steps/update-directors/update-directors.ts';
import { findHeldInstances, listMasterAddresses } from './director-state.ts';
import {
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

/** The successor adds the VIPs before this director removes them. */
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

/** How long to wait for connections to be synced to the successor. This normally takes at most about 10 s. */
const CONNECTION_SYNC_TIMEOUT_MS = 30_000;

/**
 * Moves the MASTER roles and connections of the migrating director to `successor`, which runs lvs-agent.
 * @returns false on failure; after success the caller must still verify which director has the VIPs
 */
async function handOverToAgent({ config, run, host }: MigrationContext, successor: HostRun): Promise<boolean> {
  const hosts = [host, successor];
  for (const hostRun of hosts) if (!(await refreshAgent(run, hostRun))) return false;
  const byName = new Map(hosts.map((hostRun) => [getHostName(hostRun), hostRun]));
  const agents = hosts.map((hostRun) => createDirectorAgent(getHostName(hostRun), hostRun.connection, run.signal));
  try {
    const { moves } = planFailover(
      config,
      hosts.map((own) => toDirectorView(getHostName(own), own.facts.agent)),
      {
        instance: null,
        to: getHostName(successor),
        back: false,
      },
    );
    for (const move of moves) {
      const result = await handOver({
        move: { ...move, others: [] },
        ...listHandOverAddresses(config, move),
        directors: new Map(agents.map((agent) => [agent.name, agent])),
        waitMs: CONNECTION_SYNC_TIMEOUT_MS,
        resyncWaitMs: RESYNC_LIMIT_MS,
        // Accept the loss of connections without prompting, because the operator has already confirmed the migration.
        mayLose: async () => true,
        doing: (director, what) => reportActivity(run, byName.get(director) ?? host, what),
        warn: (message) => run.emit({ type: 'warning', message }),
        stopping: run.stopping,
      });
      if (result.outcome === 'failed') return failHost(run, host, createHostFailure(getHostName(host), result.message));
      for (const message of listCaveats(move, result)) run.emit({ type: 'warning', message });
      if (result.outcome === 'done' && result.resyncing)
        throw new HostError(move.from, `cannot stop lvs-agent: ${describeResyncing(move)}`, [RESYNCING_HINT]);
    }
    return true;
  } catch (error) {
    if (error instanceof FailoverRefusedError)
      return failHost(run, host, createHostFailure(getHostName(host), error.message, error.hints));
    return failHost(run, host, toHostFailure(getHostName(host), error));
  }
}

/**
 * Rolls out a VRRP change after which updated and old directors ignore each other's advertisements (see
 * plan/incompatible-vrrp.ts). To prevent two MASTERs, all BACKUPs of the instance are forced to stay BACKUP. The code
 * calls this "pinning" the instance, and calls the restriction on one director a "hold". The MASTER is updated last.
 * The holds are released when the BACKUPs receive its advertisements again.
 *
 * If the apply fails, the holds stay in place as long as the MASTER reports that it is still MASTER. The next apply
 * resumes the rollout.
 */

import { listRouterIds } from '../../../model/config/vrrp-router-ids.ts';
import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { AGENT_STEP } from '../../host/operations/agent-service.ts';
import {
  buildHoldCommand,
  buildHoldsFileCommand,
  buildReleaseHoldsCommand,
  type InstanceHold,
  listHeldInstances,
} from '../../host/operations/vrrp-holds.ts';
import { findInstancesSharingVips, type Pin } from '../../judge/plan/incompatible-vrrp.ts';
import { ALLOW_VRRP_HINT } from '../../judge/verify/vrrp-state.ts';
import { createHostFailure } from '../../reach/host-failure.ts';
import { getSystem } from '../../system.ts';
import { failHost, type HostRun, type Run, reportActivity, runSteps } from '../run/run.ts';
import { refreshAgent, waitForAgents } from '../run/wait-for-agents.ts';
import { sortDirectorsForApply } from './update-directors.ts';

/**
 * How long to wait for an advertisement from the updated MASTER. The MASTER advertises immediately after its update,
 * but a busy network can cause a delay.
 */
const ADVERT_TIMEOUT_MS = 30_000;
const POLL_MS = 300;

/**
 * Forces the BACKUPs to stay BACKUP, for each instance whose new VRRP settings are incompatible with the running ones.
 * This prevents two MASTERs, so it must run before any director is updated. Returns false if it fails on a director.
 */
export async function pinBackups(run: Run, directors: readonly HostRun[]): Promise<boolean> {
  for (const host of directors) {
    const pins = run.shared.pins.flatMap((pin) =>
      host === findFirstMaster(run, directors, pin) ? [] : listInstancesToHold(host, pin),
    );
    if (pins.length > 0 && !(await holdInstances(run, host, pins))) return false;
  }
  return true;
}

/**
 * Returns the director that is updated first if the instance is in FAULT everywhere, as after a change of all addresses.
 * It gets no hold, so that the clients need not wait for the others.
 */
function findFirstMaster({ absent }: Run, directors: readonly HostRun[], { instance }: Pin): HostRun | undefined {
  const members = sortDirectorsForApply(directors).flatMap((host) => {
    const wanted = host.target.wanted.director?.instances.find(({ name }) => name === instance);
    return wanted === undefined ? [] : { host, running: findInstancesSharingVips(host.facts, wanted) };
  });
  const isDown = members.every(({ running }) => running.length > 0 && running.every(({ state }) => state === 'FAULT'));
  return isDown && absent.length === 0 ? members[0]?.host : undefined;
}

async function holdInstances(run: Run, host: HostRun, pins: readonly InstanceHold[]): Promise<boolean> {
  const { wanted } = host.target;
  const { state, silence } = host.facts.agent ?? { state: null, silence: null };
  if (state === null && !host.facts.units[AGENT_UNIT]?.active) {
    return runSteps(run, host, [
      { name: 'holds', commands: [buildHoldsFileCommand(pins, new Date(getSystem().wall()))] },
    ]);
  }
  if (host.facts.agent?.unreadable !== undefined) {
    return failHost(
      run,
      host,
      createHostFailure(
        wanted.host,
        "cannot force this director to stay BACKUP because lvsctl cannot read its agent's state.",
        ['Apply the previous topology first to replace the agents, then apply this change.'],
      ),
    );
  }
  if (state === null) {
    return failHost(
      run,
      host,
      createHostFailure(
        wanted.host,
        `cannot force this director to stay BACKUP because its agent is not responding: ${silence}.`,
      ),
    );
  }
  if (state.holds === undefined) {
    return failHost(
      run,
      host,
      createHostFailure(wanted.host, 'cannot force this director to stay BACKUP because its agent is too old.', [
        'Apply the previous topology first to upgrade the agents, then apply this change.',
      ]),
    );
  }
  reportActivity(run, host, 'holding as BACKUP until all directors are updated');
  return runSteps(
    run,
    host,
    pins.map((pin) => ({ name: AGENT_STEP, commands: [buildHoldCommand(pin)] })),
  );
}

/**
 * Lists the instance names for which this director must be forced to stay BACKUP. The update may rename the instance,
 * so the list has both its running name and its new name. The list is empty if this director is the MASTER or does not
 * take part in the instance.
 */
function listInstancesToHold({ target, facts }: HostRun, { instance, why }: Pin): InstanceHold[] {
  const wanted = target.wanted.director?.instances.find(({ name }) => name === instance);
  if (wanted === undefined) return [];
  const running = findInstancesSharingVips(facts, wanted);
  if (running.some(({ state }) => state === 'MASTER')) return [];
  const vips = [...new Set([wanted, ...running].flatMap(listRouterIds))];
  return [...new Set([instance, ...running.map(({ name }) => name)])].map((name) => ({ instance: name, why, vips }));
}

/**
 * Allows the directors that were forced to stay BACKUP to become MASTER again, once each of them receives
 * advertisements from the MASTER.
 */
export async function unpinBackups(run: Run, directors: readonly HostRun[]): Promise<boolean> {
  const held =
    run.shared.pins.length === 0 ? [] : directors.filter(({ facts }) => listHeldInstances(facts.agent).length > 0);
  for (const host of held.length > 0 ? directors : []) {
    if (!(await refreshAgent(run, host))) return false;
  }
  const withMaster = run.shared.pins
    .map(({ instance }) => instance)
    .filter((name) => directors.some((host) => isMaster(host, name)));
  for (const host of held) {
    if (!(await waitForAdverts(run, host, withMaster))) return false;
  }
  for (const host of held) {
    if (!(await runSteps(run, host, [{ name: AGENT_STEP, commands: [buildReleaseHoldsCommand()] }]))) return false;
  }
  return true;
}

function getRunningInstances({ facts }: HostRun): InstanceState[] {
  return facts.agent?.state?.vrrp.instances ?? [];
}

function isMaster(host: HostRun, instance: string): boolean {
  return getRunningInstances(host).some(({ name, state }) => name === instance && state === 'MASTER');
}

/**
 * Waits until the BACKUP instances on this host receive advertisements from their MASTER.
 * @param withMaster - the instances that have a MASTER; no advertisements are expected for the other instances
 */
async function waitForAdverts(run: Run, host: HostRun, withMaster: readonly string[]): Promise<boolean> {
  const before = new Map(getRunningInstances(host).map(({ name, advertsReceived }) => [name, advertsReceived]));
  // A BACKUP that will preempt names no MASTER, so only its counter shows that it hears one.
  const hears = ({ name, master, advertsReceived }: InstanceState): boolean =>
    master !== null || advertsReceived > (before.get(name) ?? 0);
  const findObstacle = ({ vrrp }: AgentState): string | null => {
    const waiting = vrrp.instances.find(
      (own) => withMaster.includes(own.name) && own.state === 'BACKUP' && !hears(own),
    );
    return waiting ? `no advertisements from the MASTER of ${waiting.name} since the update` : null;
  };
  const end = await waitForAgents(run, [host], { intervalMs: POLL_MS, timeoutMs: ADVERT_TIMEOUT_MS, findObstacle });
  if (typeof end === 'boolean') return end;
  const message = `${end.why}; this director is still forced to stay BACKUP.`;
  const hint = `${ALLOW_VRRP_HINT}, and check the VRRP interface on both; then apply again`;
  return failHost(run, host, createHostFailure(host.target.wanted.host, message, [hint]));
}

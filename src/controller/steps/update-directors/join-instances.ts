/**
 * Keeps a director that starts a VRRP instance from becoming a second MASTER. If another director is MASTER already, the
 * newcomer is held as BACKUP until it has heard that MASTER (see agent/failover/join-holds.ts).
 */

import { sharesRouterId } from '../../../model/config/vrrp-router-ids.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { AgentStateCore } from '../../../model/status/agent-state-core.ts';
import { findReadState } from '../../../model/status/director-view.ts';
import { JOIN_HOLD_OWNER } from '../../../model/status/master-role-blocked-alarm.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import type { DesiredInstance } from '../../host/desired/desired-host.ts';
import { getAgentCore } from '../../host/facts/agent-status.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import { type ClusterAccess, readDirectors } from '../../judge/verify/verify-cluster.ts';
import { getSystem } from '../../system.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import { type HostRun, type Run, reportActivity, runSteps } from '../run/run.ts';

/** Lists the instances that have not heard their MASTER since the director joined. */
export function listJoiningInstances(state: AgentState | null | undefined): string[] {
  return (state?.holds ?? []).flatMap(({ owner, instance }) =>
    owner === JOIN_HOLD_OWNER && instance ? [instance] : [],
  );
}

/**
 * Before a director is updated, sets a hold (a request to stay BACKUP) on each new instance that already has a MASTER
 * on another director. Releases earlier holds of this kind if their MASTER is gone.
 */
export async function prepareJoins(run: Run, host: HostRun, access: ClusterAccess): Promise<boolean> {
  const { agent } = host.facts;
  const held = listJoiningInstances(agent?.state);
  // A renamed instance is held under its running name. The agent renames the hold.
  const unjoined = (host.target.wanted.director?.instances ?? []).flatMap((instance) => {
    const running = findRunning(agent?.state ?? null, instance);
    if (running === undefined) return [instance];
    return held.includes(running.name) ? [{ ...instance, name: running.name }] : [];
  });
  if (unjoined.length === 0) return true;
  const others = await readOtherDirectors(run, host, access);
  const mustWait = (instance: DesiredInstance): boolean => {
    if (others.some(({ core }) => isMasterOfAnyVip(core, instance))) return true;
    const isUnknown = others.some(
      ({ director, core }) => core === null && Object.hasOwn(instance.speech.speakers, director),
    );
    return held.includes(instance.name) && isUnknown;
  };
  const joining = unjoined.filter(mustWait).map(({ name }) => name);
  // An installed agent that is not running may have a file with holds that are no longer needed.
  const mayHaveStaleFile = agent?.state == null && agent?.current != null && others.every(({ core }) => core !== null);
  const steps = [
    ...held.filter((name) => !joining.includes(name)).map(buildReleaseStep),
    ...(joining.some((name) => !held.includes(name)) || mayHaveStaleFile ? [buildJoiningFileStep(joining)] : []),
  ];
  if (steps.length === 0) return true;
  reportActivity(run, host, 'preparing to join the VRRP election');
  return runSteps(run, host, steps);
}

async function readOtherDirectors(
  { hosts }: Run,
  host: HostRun,
  access: ClusterAccess,
): Promise<{ readonly director: string; readonly core: AgentStateCore | null }[]> {
  const views = (await readDirectors(access)).filter(({ director }) => director !== host.target.wanted.host);
  return views.map(({ director }) => {
    const agent = hosts.find(({ target }) => target.wanted.host === director)?.facts.agent ?? null;
    return { director, core: findReadState(views, director) ?? getAgentCore(agent) };
  });
}

/**
 * Whether the director is MASTER for any VIP of the instance. Compares VIPs instead of names, because an instance whose
 * VIPs are all new may have a VRID that the MASTER does not advertise yet.
 */
function isMasterOfAnyVip(core: AgentStateCore | null, wanted: DesiredInstance): boolean {
  return (core?.vrrp.instances ?? []).some((running) => running.state === 'MASTER' && sharesRouterId(running, wanted));
}

/** Finds the running instance by its name or, if it was renamed, by its VIPs. */
function findRunning(core: AgentStateCore | null, { name, vips }: DesiredInstance) {
  return core?.vrrp.instances.find(
    (running) => running.name === name || vips.some((vip) => running.vips.includes(vip)),
  );
}

export function buildJoiningFileStep(instances: readonly string[]): Step {
  const content = `${JSON.stringify(instances.map((instance) => ({ instance, since: getSystem().wall() })))}\n`;
  return { name: 'joining', commands: [{ kind: 'write', path: AGENT_PATHS.joining, mode: 0o600, content }] };
}

function buildReleaseStep(instance: string): Step {
  const body = `${JSON.stringify({ instance, owner: JOIN_HOLD_OWNER })}\n`;
  return { name: AGENT_STEP, commands: [buildAgentRequest('POST', '/v1/release', body)] };
}

/**
 * Removes from one host everything that a cluster installed. Settings that another cluster needs are kept, and so is
 * whatever the host had before. VIPs are removed before the ARP sysctls are restored, so that a realserver never
 * answers ARP for a VIP.
 */

import {
  ACCEPT_ROUTE_PROTOCOL,
  INTERFACE_ALIAS,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
} from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import { SYNC_TUNNEL } from '../../../model/config/connection-sync.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { ROUTE_TRIAL_FILE } from '../../host/desired/default-route-script.ts';
import { MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import { REALSERVER_UNIT } from '../../host/desired/realserver-unit.ts';
import {
  buildEmptyDesiredHost,
  REMOVE_AGENT_RULES_SCRIPT,
  removeAgent,
  STOP_AGENT,
} from '../../host/operations/agent-removal.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import type { Change, OperationResult } from '../../host/operations/host-operation-interface.ts';
import { buildHostContext, type ClusterContext } from '../../judge/plan/plan.ts';
import { HOST_LOG } from '../../reach/host-change-log.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import { readRecords } from '../../reach/records/director-records.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import { convergeHost, failHost, type HostRun, type Run, reportActivity, runSteps } from '../run/run.ts';
import { refreshAgent } from '../run/wait-for-agents.ts';
import { buildConfigStep, buildShutdownConfig } from './agent-shutdown-config.ts';

export type HostWithFacts = Pick<HostRun, 'target' | 'facts'>;

/** Lists the changes that `lvsctl destroy` would make on a host. Empty if the cluster has installed nothing there. */
export function planDestroy(host: HostWithFacts, shared: ClusterContext): readonly Change[] {
  const { target, facts } = host;
  const { changes } = planHostChanges(buildEmptyDesiredHost(target.wanted), facts, buildHostContext(facts, shared));
  const agent = planAgentRemoval(host);
  return [...changes, ...('changes' in agent ? agent.changes : []), ...planKeepalivedRecordRemoval(host)];
}

/** Whether the host's agent, if it has one, belongs to this cluster. */
function ownsAgent({ target: { wanted }, facts: { agent, directorOf } }: HostWithFacts): boolean {
  return agent !== null && [null, wanted.cluster, wanted.identity.formerName].includes(directorOf);
}

function planAgentRemoval(host: HostWithFacts): OperationResult {
  return ownsAgent(host) ? removeAgent(host.facts) : { nothing: 'not a director of this cluster' };
}

/** Plans the removal of the file in which `lvsctl migrate` saved the previous state of keepalived. */
function planKeepalivedRecordRemoval(host: HostWithFacts): Change[] {
  if (!ownsAgent(host) || !host.facts.files[MANAGED_PATHS.keepalived]?.managed) return [];
  return [{ sign: '-', what: MANAGED_PATHS.keepalived, why: 'keepalived stays stopped' }];
}

/**
 * Stops the agent of a director, and cleans up the host.
 * @param topology - used to stop the agent if its own configuration is unreadable
 */
export async function destroyDirector(run: Run, host: HostRun, topology?: Config): Promise<boolean> {
  if (planDestroy(host, run.shared).length === 0) return true;
  return (await stopAgent(run, host, topology)) && (await destroyHost(run, host));
}

/** Removes only the agent, from a director that stays in the cluster as a realserver. */
export async function uninstallAgent(run: Run, host: HostRun): Promise<boolean> {
  if (!(await stopAgent(run, host))) return false;
  return runSteps(run, host, buildAgentRemovalSteps(host));
}

/** Starts a stopped or hung agent, because only the agent knows which IPVS services it manages. */
async function startAgent(run: Run, host: HostRun): Promise<boolean> {
  const { agent } = host.facts;
  if (agent?.state != null || agent?.current == null) return true;
  if (agent.isHung) reportActivity(run, host, `restarting the agent first: ${agent.silence}`);
  const text = `[ ! -e ${quote(AGENT_PATHS.config)} ] || systemctl ${agent.isHung ? 'restart' : 'start'} lvs-agent.service 2>/dev/null\n:`;
  return (await runSteps(run, host, [{ name: 'agent', text }])) && refreshAgent(run, host);
}

/** Makes the agent delete its IPVS services, stops it, and removes its firewall rules. */
async function stopAgent(run: Run, host: HostRun, topology?: Config): Promise<boolean> {
  if (!ownsAgent(host)) return true;
  const { host: name } = host.target.wanted;
  reportActivity(run, host, 'stopping the agent');
  if (!(await startAgent(run, host))) return false;
  let config: Config | undefined;
  try {
    config = (await readRecords(name, host.connection, run.shared.digest)).running?.config ?? topology;
  } catch (error) {
    return failHost(run, host, toHostFailure(name, error));
  }
  // The generation stays the same. With a higher one, the remaining directors would consider themselves outdated.
  const generation = host.facts.agent?.state?.config.generation;
  const shutdownSteps =
    generation === undefined || config === undefined
      ? []
      : [buildConfigStep(buildShutdownConfig(config), name, { ...run, shared: { ...run.shared, generation } })];
  const textfile = config?.metrics?.textfile ?? null;
  return runSteps(run, host, [
    ...shutdownSteps,
    { name: 'agent stopped', commands: [STOP_AGENT] },
    {
      name: 'sync tunnel',
      text: `[ ! -e /sys/class/net/${SYNC_TUNNEL.device} ] || ip link delete ${SYNC_TUNNEL.device}`,
    },
    { name: 'agent rules', text: REMOVE_AGENT_RULES_SCRIPT },
    { name: 'announcements', text: REMOVE_ANNOUNCEMENTS_SCRIPT },
    ...(textfile === null ? [] : [{ name: 'metrics file', commands: [{ kind: 'remove', path: textfile } as const] }]),
  ]);
}

export async function destroyHost(run: Run, host: HostRun): Promise<boolean> {
  const changes = planDestroy(host, run.shared);
  if (changes.length === 0) return true;
  const action = { doing: 'removing the settings of the cluster', done: 'removed the settings of the cluster' };
  reportActivity(run, host, action.doing);
  if (!(await convergeHost(run, host, buildEmptyDesiredHost(host.target.wanted), action))) return false;
  const finalSteps = [...buildAgentRemovalSteps(host), { name: 'traces', text: REMOVE_LEFTOVERS_SCRIPT }];
  if (!(await runSteps(run, host, finalSteps))) return false;
  host.changed += finalSteps.length;
  run.emit({ type: 'changed', host: host.target.wanted.host, what: 'cleaned up the host', changes });
  return true;
}

function buildAgentRemovalSteps(host: HostWithFacts): Step[] {
  const agent = planAgentRemoval(host);
  return [
    ...('commands' in agent ? [{ name: 'agent removed', commands: agent.commands }] : []),
    ...(ownsAgent(host) ? [{ name: 'migration record', text: `rm -f ${MANAGED_PATHS.keepalived}` }] : []),
  ];
}

/** Removes the announcements of an agent that could not do so itself. */
const REMOVE_ANNOUNCEMENTS_SCRIPT = `for name in ${LAST_RESORT_INTERFACE} ${LEASE_INTERFACE}; do
  grep -qsx '${INTERFACE_ALIAS}' "/sys/class/net/$name/ifalias" || continue
  ip link delete "$name" || return
  for family in -4 -6; do ip $family route flush table local proto ${ACCEPT_ROUTE_PROTOCOL} 2>/dev/null; done
done
:`;

function getFolder(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

/** The folder in which `lvsctl maintain` and playbooks keep their progress on a host. */
const STATE_FOLDER = '/var/lib/lvsctl';

/**
 * The script that removes the remaining lvsctl files from a host that no other cluster uses. It also removes the host's
 * change log, because the run history on the controller has the same information. Folders are removed only if they are
 * empty. systemd lists the realserver's unit as failed, because its script was removed before the unit was stopped.
 */
const REMOVE_LEFTOVERS_SCRIPT = `if [ ! -e ${MANAGED_PATHS.shares} ]; then
  rm -f ${HOST_LOG} ${HOST_LOG}.1 ${ROUTE_TRIAL_FILE}.*
  rm -rf ${STATE_FOLDER}/maintenance ${STATE_FOLDER}/maintenance.*
  systemctl reset-failed ${REALSERVER_UNIT} 2>/dev/null
  rmdir ${STATE_FOLDER}/notified ${STATE_FOLDER} ${getFolder(MANAGED_PATHS.shares)} ${getFolder(MANAGED_PATHS.networkd)} 2>/dev/null
fi
:`;

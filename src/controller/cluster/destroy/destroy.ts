/**
 * Removes everything that `lvsctl apply` installed, and nothing else. Directors are cleaned up first. The MASTER is the
 * last director, so that no failover occurs. Realservers follow once they get no more traffic. Their VIPs are removed
 * before the ARP sysctls are restored, so that a realserver never answers ARP for a VIP.
 *
 * An interrupted `lvsctl destroy` can be run again, because the original settings of each host are saved on that host,
 * in the files that lvsctl manages.
 */
import type { Config } from '../../../model/config/config.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import { buildEmptyDesiredHost, removeAgent, STOP_AGENT } from '../../host/operations/agent-removal.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import type { RunOutcome } from '../apply/apply.ts';
import { convergeHost, type HostRun, type Run, reportActivity, runSteps } from '../apply/execute-host-commands.ts';
import { refreshAgent, sortDirectorsForApply } from '../apply/update-directors.ts';
import { HOST_LOG } from '../host-change-log.ts';
import { buildShutdownConfig } from '../migration/agent-shutdown-config.ts';
import { advanceGeneration, buildConfigStep } from '../migration/migration-state.ts';
import { buildHostContext, type ClusterContext } from '../plan/plan.ts';
import type { HostSnapshot } from '../read-hosts.ts';

type HostWithFacts = Pick<Extract<HostSnapshot, { readonly facts: unknown }>, 'target' | 'facts'>;

/** Lists the changes that `lvsctl destroy` would make on a host. Empty if lvsctl has installed nothing there. */
export function planDestroy({ target, facts }: HostWithFacts, shared: ClusterContext): readonly Change[] {
  const { changes } = planHostChanges(buildEmptyDesiredHost(target.wanted), facts, buildHostContext(facts, shared));
  const agent = removeAgent(facts);
  return [...changes, ...('changes' in agent ? agent.changes : []), ...planKeepalivedRecordRemoval(facts)];
}

/**
 * Lists the kernel modules that `lvsctl destroy` leaves loaded, because other software may now be using them. These
 * modules are not loaded again at the next boot.
 */
export function listRemainingModules({ target, facts }: HostWithFacts): string[] {
  return target.wanted.modules.map(({ name }) => name).filter((name) => facts.modules[name] === 'loaded');
}

/** Plans the removal of the file in which `lvsctl migrate` saved the previous state of keepalived. */
function planKeepalivedRecordRemoval({ files }: HostWithFacts['facts']): Change[] {
  if (!files[MANAGED_PATHS.keepalived]?.managed) return [];
  return [{ sign: '-', what: MANAGED_PATHS.keepalived, why: 'keepalived stays stopped' }];
}

/**
 * Removes from the hosts everything that `lvsctl apply` installed.
 * @param only - the hosts to remove while the rest of the cluster keeps running, or null for all hosts
 */
export async function destroyHosts(
  run: Run,
  config: Config,
  only: readonly string[] | null = null,
): Promise<RunOutcome> {
  const selected = run.hosts.filter(({ target }) => only?.includes(target.wanted.host) ?? true);
  const directors = selected.filter(({ target }) => target.wanted.director !== null);
  const others = selected.filter((host) => !directors.includes(host));
  for (const host of sortDirectorsForApply(directors)) {
    if (run.stopping()) return 'stopped';
    if (!(await destroyDirector(run, host, config))) return 'failed';
  }
  if (run.stopping()) return 'stopped';
  const results = await Promise.all(others.map((host) => destroyHost(run, host)));
  return results.every((done) => done) ? 'done' : 'failed';
}

async function destroyDirector(run: Run, host: HostRun, config: Config): Promise<boolean> {
  if (planDestroy(host, run.shared).length === 0) return true;
  reportActivity(run, host, 'stopping the agent');
  // If the agent is stopped, start it. Only the agent knows which IPVS services it manages, and only the agent can
  // remove them.
  if (host.facts.agent?.state == null && host.facts.agent?.current != null) {
    const text = `[ ! -e ${quote(AGENT_PATHS.config)} ] || systemctl start lvs-agent.service 2>/dev/null\n:`;
    if (!(await runSteps(run, host, [{ name: 'agent', text }])) || !(await refreshAgent(run, host))) return false;
  }
  const isResponding = host.facts.agent?.state != null;
  const shutdownSteps = isResponding
    ? [buildConfigStep(buildShutdownConfig(config), host.target.wanted.host, advanceGeneration(run, 1))]
    : [];
  const stop: Step = { name: 'agent stopped', commands: [STOP_AGENT] };
  return (await runSteps(run, host, [...shutdownSteps, stop])) && (await destroyHost(run, host));
}

async function destroyHost(run: Run, host: HostRun): Promise<boolean> {
  const changes = planDestroy(host, run.shared);
  if (changes.length === 0) return true;
  reportActivity(run, host, 'clean-up');
  if (!(await convergeHost(run, host, buildEmptyDesiredHost(host.target.wanted), 'clean-up'))) return false;
  const agent = removeAgent(host.facts);
  const finalSteps: Step[] = [
    ...('commands' in agent ? [{ name: 'agent removed', commands: agent.commands }] : []),
    { name: 'traces', text: REMOVE_LEFTOVERS_SCRIPT },
  ];
  if (!(await runSteps(run, host, finalSteps))) return false;
  host.changed += finalSteps.length;
  run.emit({ type: 'changed', host: host.target.wanted.host, what: 'lvsctl removed', changes });
  return true;
}

const SCRIPT_FOLDER = MANAGED_PATHS.directorScript.slice(0, MANAGED_PATHS.directorScript.lastIndexOf('/'));

/**
 * The script that removes the remaining lvsctl files from a host. It also removes the host's change log, because the
 * run history on the controller has the same information. Folders are removed only if they are empty.
 */
const REMOVE_LEFTOVERS_SCRIPT = `rm -f ${MANAGED_PATHS.keepalived} ${HOST_LOG} ${HOST_LOG}.1
rmdir ${SCRIPT_FOLDER} ${MANAGED_PATHS.networkd.slice(0, MANAGED_PATHS.networkd.lastIndexOf('/'))} 2>/dev/null
:`;

/**
 * Undoing all that apply did, and only that. Directors go first, whoever serves last of them, so that nobody takes a role over;
 * realservers follow when nobody sends them anything: their silent VIPs are gone before they would answer for them again. What a host
 * was like before stands in its own files, so any run goes on from where another was cut off.
 */
import type { Config } from '../../../model/config/config.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import { buildEmptyDesiredHost, removeAgent, STOP_AGENT } from '../../host/operations/agent-removal.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/operation.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Step } from '../../transport/shell/step.ts';
import type { RunOutcome } from '../apply/apply.ts';
import { refreshAgent, sortDirectorsForApply } from '../apply/directors.ts';
import { convergeHost, type HostRun, type Run, reportActivity, runSteps } from '../apply/run.ts';
import { HOST_LOG } from '../host-log.ts';
import type { HostSnapshot } from '../hosts.ts';
import { advanceGeneration, buildConfigStep } from '../migration/context.ts';
import { buildShutdownConfig } from '../migration/shutdown-config.ts';
import { buildHostContext, type ClusterContext } from '../plan/plan.ts';

type HostWithFacts = Pick<Extract<HostSnapshot, { readonly facts: unknown }>, 'target' | 'facts'>;

/** What would be undone on a host; nothing: lvsctl has left nothing there. */
export function planDestroy({ target, facts }: HostWithFacts, shared: ClusterContext): readonly Change[] {
  const { changes } = planHostChanges(buildEmptyDesiredHost(target.wanted), facts, buildHostContext(facts, shared));
  const agent = removeAgent(facts);
  return [...changes, ...('changes' in agent ? agent.changes : []), ...planKeepalivedRecordRemoval(facts)];
}

/** Modules of ours: others may use them by now, and the next boot is without them. */
export function listRemainingModules({ target, facts }: HostWithFacts): string[] {
  return target.wanted.modules.map(({ name }) => name).filter((name) => facts.modules[name] === 'loaded');
}

/** What lvsctl wrote down when it stopped keepalived there. */
function planKeepalivedRecordRemoval({ files }: HostWithFacts['facts']): Change[] {
  if (!files[MANAGED_PATHS.keepalived]?.managed) return [];
  return [{ sign: '-', what: MANAGED_PATHS.keepalived, why: 'keepalived stays as it is: stopped' }];
}

/** @param only these, while the others go on serving; null: all */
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
  reportActivity(run, host, 'the agent ends');
  // Only an agent can tell its own services from those of others, and take them along.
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
  run.emit({ type: 'changed', host: host.target.wanted.host, what: 'nothing of lvsctl is left', changes });
  return true;
}

const SCRIPT_FOLDER = MANAGED_PATHS.directorScript.slice(0, MANAGED_PATHS.directorScript.lastIndexOf('/'));

/** The log goes too: the journal of the machine that lvsctl runs on has it all. Folders only when they are empty. */
const REMOVE_LEFTOVERS_SCRIPT = `rm -f ${MANAGED_PATHS.keepalived} ${HOST_LOG} ${HOST_LOG}.1
rmdir ${SCRIPT_FOLDER} ${MANAGED_PATHS.networkd.slice(0, MANAGED_PATHS.networkd.lastIndexOf('/'))} 2>/dev/null
:`;

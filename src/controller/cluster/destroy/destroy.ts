/**
 * Undoing all that apply did, and only that. Directors go first, whoever serves last of them, so that nobody takes a role over;
 * realservers follow when nobody sends them anything: their silent VIPs are gone before they would answer for them again. What a host
 * was like before stands in its own files, so any run goes on from where another was cut off.
 */
import type { Config } from '../../../model/config/config.ts';
import { AGENT } from '../../host/desired/agent-units.ts';
import { PATHS } from '../../host/desired/managed-file.ts';
import { nothingWanted, removeAgent, STOP_AGENT } from '../../host/operations/agent-removal.ts';
import { decide } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/operation.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Step } from '../../transport/shell/step.ts';
import type { Ended } from '../apply/apply.ts';
import { directorOrder, refreshAgent } from '../apply/directors.ts';
import { bring, doing, type HostRun, perform, type Run } from '../apply/run.ts';
import { HOST_LOG } from '../host-log.ts';
import type { Reading } from '../hosts.ts';
import { configStep, later } from '../migration/context.ts';
import { partingFor } from '../migration/shutdown-config.ts';
import { contextFor, type Shared } from '../plan/plan.ts';

type Seen = Pick<Extract<Reading, { readonly facts: unknown }>, 'target' | 'facts'>;

/** What would be undone on a host; nothing: lvsctl has left nothing there. */
export function undoing({ target, facts }: Seen, shared: Shared): readonly Change[] {
  const { changes } = decide(nothingWanted(target.wanted), facts, contextFor(facts, shared));
  const agent = removeAgent(facts);
  return [...changes, ...('changes' in agent ? agent.changes : []), ...recordChange(facts)];
}

/** Modules of ours: others may use them by now, and the next boot is without them. */
export function modulesLeft({ target, facts }: Seen): string[] {
  return target.wanted.modules.map(({ name }) => name).filter((name) => facts.modules[name] === 'loaded');
}

/** What lvsctl wrote down when it stopped keepalived there. */
function recordChange({ files }: Seen['facts']): Change[] {
  if (!files[PATHS.keepalived]?.managed) return [];
  return [{ sign: '-', what: PATHS.keepalived, why: 'keepalived stays as it is: stopped' }];
}

/** @param only these, while the others go on serving; null: all */
export async function destroyHosts(run: Run, config: Config, only: readonly string[] | null = null): Promise<Ended> {
  const meant = run.hosts.filter(({ target }) => only?.includes(target.wanted.host) ?? true);
  const directors = meant.filter(({ target }) => target.wanted.director !== null);
  const others = meant.filter((host) => !directors.includes(host));
  for (const host of directorOrder(directors)) {
    if (run.stopping()) return 'stopped';
    if (!(await undoDirector(run, host, config))) return 'failed';
  }
  if (run.stopping()) return 'stopped';
  const undone = await Promise.all(others.map((host) => undo(run, host)));
  return undone.every((done) => done) ? 'done' : 'failed';
}

async function undoDirector(run: Run, host: HostRun, config: Config): Promise<boolean> {
  if (undoing(host, run.shared).length === 0) return true;
  doing(run, host, 'the agent ends');
  // Only an agent can tell its own services from those of others, and take them along.
  if (host.facts.agent?.state == null && host.facts.agent?.current != null) {
    const text = `[ ! -e ${quote(AGENT.config)} ] || systemctl start lvs-agent.service 2>/dev/null\n:`;
    if (!(await perform(run, host, [{ name: 'agent', text }])) || !(await refreshAgent(run, host))) return false;
  }
  const answers = host.facts.agent?.state != null;
  const parting = answers ? [configStep(partingFor(config), host.target.wanted.host, later(run, 1))] : [];
  const stop: Step = { name: 'agent stopped', commands: [STOP_AGENT] };
  return (await perform(run, host, [...parting, stop])) && (await undo(run, host));
}

async function undo(run: Run, host: HostRun): Promise<boolean> {
  const changes = undoing(host, run.shared);
  if (changes.length === 0) return true;
  doing(run, host, 'clean-up');
  if (!(await bring(run, host, nothingWanted(host.target.wanted), 'clean-up'))) return false;
  const agent = removeAgent(host.facts);
  const last: Step[] = [
    ...('commands' in agent ? [{ name: 'agent removed', commands: agent.commands }] : []),
    { name: 'traces', text: TRACES },
  ];
  if (!(await perform(run, host, last))) return false;
  host.changed += last.length;
  run.emit({ type: 'changed', host: host.target.wanted.host, what: 'nothing of lvsctl is left', changes });
  return true;
}

const FOLDER = PATHS.directorScript.slice(0, PATHS.directorScript.lastIndexOf('/'));

/** The log goes too: the journal of the machine that lvsctl runs on has it all. Folders only when they are empty. */
const TRACES = `rm -f ${PATHS.keepalived} ${HOST_LOG} ${HOST_LOG}.1
rmdir ${FOLDER} ${PATHS.networkd.slice(0, PATHS.networkd.lastIndexOf('/'))} 2>/dev/null
:`;

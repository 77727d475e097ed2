/** Whom a playbook means by `hosts` and `delegate_to`: checked before anything runs. */
import { closest } from '../../../model/config/suggest-name.ts';
import { type Groups, matchHosts } from '../../inventory/host-pattern.ts';
import { Failure } from '../../output/failure.ts';
import type { Output } from '../../output/output.ts';
import type { Item, Play, Playbook, Task, Variables } from '../../playbook/definition/playbook.ts';
import { TemplateError } from '../../playbook/jinja/template-error.ts';
import { isTemplated } from '../../playbook/parse/keyword-reader.ts';
import { groupsIn, patternOf } from '../../playbook/run/run-playbook.ts';
import { sizesOf } from '../../playbook/run/serial.ts';
import { invalid } from '../context/topology.ts';
import type { Whom } from './load-hosts.ts';
import { handlerProblems } from './validate-handlers.ts';

export function hostsOf(play: Play, { limit, ...known }: Whom, vars: Variables): readonly string[] {
  const found = matchHosts(patternOf(play, vars), groupsIn(known));
  return 'hosts' in found ? found.hosts.filter((name) => limit === null || limit.includes(name)) : [];
}

/** A name that nothing has is an error, and so is a run that means nobody. */
export function checkHosts(playbook: Playbook, whom: Whom, vars: Variables, output: Output): void {
  const groups = groupsIn(whom);
  const problems = playbook.plays.flatMap((play) => {
    const found = patternProblems(play, vars, groups);
    return found.map((one) => ({
      ...play.hostsPlace,
      path: 'hosts',
      expected: null,
      severity: 'error' as const,
      ...one,
    }));
  });
  const known = new Set([...whom.hosts, ...(whom.here ? [whom.here] : [])].map(({ name }) => name));
  const all = [
    ...problems,
    ...playbook.plays.flatMap((play) => [...delegateProblems(play, known), ...handlerProblems(play)]),
  ];
  if (all.length > 0) throw invalid(playbook.file, all, output);
  if (playbook.plays.every((play) => hostsOf(play, whom, vars).length === 0))
    throw new Failure(5, 'no host is meant', [
      whom.limit === null ? 'see the hosts of the plays' : 'see --limit, and the hosts of the plays',
    ]);
}

function patternProblems(play: Play, vars: Variables, groups: Groups) {
  try {
    sizesOf(play, vars);
    const found = matchHosts(patternOf(play, vars), groups);
    return 'problems' in found ? found.problems.map(({ message, suggestion }) => ({ message, suggestion })) : [];
  } catch (error) {
    if (error instanceof TemplateError) return [{ message: `${error.message}; give it by -e`, suggestion: null }];
    throw error;
  }
}

/** Hosts that tasks are delegated to by a name that is fixed. */
function delegateProblems({ sections, handlers }: Play, known: ReadonlySet<string>) {
  const tasks = [...sections.flat(), ...handlers].flatMap(tasksIn);
  return tasks.flatMap(({ settings: { delegateTo }, place }) => {
    if (typeof delegateTo !== 'string' || isTemplated(delegateTo) || known.has(delegateTo)) return [];
    const message = `there is no host '${delegateTo}'`;
    const suggestion = closest(delegateTo, [...known]);
    return [{ ...place, path: 'delegate_to', expected: null, severity: 'error' as const, message, suggestion }];
  });
}

function tasksIn(item: Item): Task[] {
  if (item.kind === 'task') return [item];
  if (item.kind === 'block') return [...item.block, ...item.rescue, ...item.always].flatMap(tasksIn);
  return item.kind === 'include' ? [...item.files.values()].flat().flatMap(tasksIn) : [];
}

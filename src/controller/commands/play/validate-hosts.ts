/** Validates a playbook's `hosts` patterns and `delegate_to` names before the run. */

import { suggestName } from '../../../model/config/suggest-name.ts';
import { type Groups, matchHosts } from '../../inventory/host-pattern.ts';
import { reportInvalidFile } from '../../load/report-problems.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import type { Play, Playbook, PlayItem, Task, Variables } from '../../playbook/definition/playbook.ts';
import { TemplateError } from '../../playbook/jinja/template-error.ts';
import { isTemplated } from '../../playbook/parse/keyword-reader.ts';
import { getPatternGroups, resolveHostPattern } from '../../playbook/run/run-playbook.ts';
import { resolveBatchSizes } from '../../playbook/run/serial-host-batches.ts';
import type { PlaybookHosts } from './load-hosts.ts';
import { findHandlerProblems } from './validate-handlers.ts';

export function matchPlayHosts(play: Play, { limit, ...known }: PlaybookHosts, vars: Variables): readonly string[] {
  const found = matchHosts(resolveHostPattern(play, vars), getPatternGroups(known));
  return 'hosts' in found ? found.hosts.filter((name) => limit === null || limit.includes(name)) : [];
}

/** Throws for an unknown host, group or handler, an unsupported handler, or if no play matches a host. */
export function checkHosts(playbook: Playbook, playHosts: PlaybookHosts, vars: Variables, output: Output): void {
  const groups = getPatternGroups(playHosts);
  const problems = playbook.plays.flatMap((play) => {
    const found = findPatternProblems(play, vars, groups);
    return found.map((item) => ({
      ...play.hostsPlace,
      path: 'hosts',
      expected: null,
      severity: 'error' as const,
      ...item,
    }));
  });
  const known = new Set([...playHosts.hosts, ...(playHosts.here ? [playHosts.here] : [])].map(({ name }) => name));
  const all = [
    ...problems,
    ...playbook.plays.flatMap((play) => [...findDelegateProblems(play, known), ...findHandlerProblems(play)]),
  ];
  if (all.length > 0) throw reportInvalidFile(playbook.file, all, output);
  if (playbook.plays.every((play) => matchPlayHosts(play, playHosts, vars).length === 0))
    throw new Failure(EXIT.badInput, 'the playbook matches no host', [
      playHosts.limit === null ? 'check the `hosts` of each play' : 'check --limit and the `hosts` of each play',
    ]);
}

function findPatternProblems(play: Play, vars: Variables, groups: Groups) {
  try {
    resolveBatchSizes(play, vars);
    const found = matchHosts(resolveHostPattern(play, vars), groups);
    return 'problems' in found ? found.problems.map(({ message, suggestion }) => ({ message, suggestion })) : [];
  } catch (error) {
    if (error instanceof TemplateError)
      return [{ message: `${error.message}; set the variable with -e`, suggestion: null }];
    throw error;
  }
}

/** A templated name is not checked, because it is known only at run time. */
function findDelegateProblems({ sections, handlers }: Play, known: ReadonlySet<string>) {
  const tasks = [...sections.flat(), ...handlers].flatMap(listTasks);
  return tasks.flatMap(({ settings: { delegateTo }, place }) => {
    if (typeof delegateTo !== 'string' || isTemplated(delegateTo) || known.has(delegateTo)) return [];
    const message = `unknown host '${delegateTo}'`;
    const suggestion = suggestName(delegateTo, [...known]);
    return [{ ...place, path: 'delegate_to', expected: null, severity: 'error' as const, message, suggestion }];
  });
}

function listTasks(item: PlayItem): Task[] {
  if (item.kind === 'task') return [item];
  if (item.kind === 'block') return [...item.block, ...item.rescue, ...item.always].flatMap(listTasks);
  return item.kind === 'include' ? [...item.files.values()].flat().flatMap(listTasks) : [];
}

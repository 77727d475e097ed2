/** What tasks are called. */

import type { Task } from '../definition/playbook.ts';
import { textOf } from '../jinja/python-values.ts';
import { isMissing, templated } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState } from './host-state.ts';
import type { Stage } from './run-context.ts';
import { scopeFor } from './variable-scope.ts';

export function hasVaryingName({ name }: Task): boolean {
  return /\{[{%]/.test(name ?? '');
}

/** As in Ansible, a name that cannot be made is nobody's error: it stays as it is written. */
export function nameFor(stage: Stage, state: HostState, task: Task): string {
  try {
    const name = templated(writtenName(task), scopeFor(stage, state, { vars: task.settings.vars }));
    return isMissing(name) ? writtenName(task) : textOf(name);
  } catch (error) {
    if (error instanceof TemplateError) return writtenName(task);
    throw error;
  }
}

/** One for all hosts, by the variables of the first; those of a task with no_log are not shown. */
export function shownName(stage: Stage, [first]: readonly HostState[], task: Task): string {
  return first === undefined || task.settings.noLog || !hasVaryingName(task)
    ? writtenName(task)
    : nameFor(stage, first, task);
}

function writtenName({ name, moduleName }: Task): string {
  return name ?? moduleName;
}

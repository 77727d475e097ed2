/** Resolves task names, which may contain templates. */

import type { Task } from '../definition/playbook.ts';
import { toText } from '../jinja/python-values.ts';
import { expandTemplates, isUndefined } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState } from './host-state.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { createScope } from './variable-scope.ts';

export function hasTemplatedName({ name }: Task): boolean {
  return /\{[{%]/.test(name ?? '');
}

/**
 * Expands the templates in a task's name for one host. If the expansion fails, the name is used as written, as in
 * Ansible.
 */
export function resolveTaskName(playBatch: PlayBatch, state: HostState, task: Task): string {
  try {
    const name = expandTemplates(getWrittenName(task), createScope(playBatch, state, { vars: task.settings.vars }));
    return isUndefined(name) ? getWrittenName(task) : toText(name);
  } catch (error) {
    if (error instanceof TemplateError) return getWrittenName(task);
    throw error;
  }
}

/**
 * Returns the task name to display for all hosts. Templates in the name are expanded with the first host's variables,
 * unless the task has `no_log`.
 */
export function getDisplayName(playBatch: PlayBatch, [first]: readonly HostState[], task: Task): string {
  return first === undefined || task.settings.noLog || !hasTemplatedName(task)
    ? getWrittenName(task)
    : resolveTaskName(playBatch, first, task);
}

function getWrittenName({ name, moduleName }: Task): string {
  return name ?? moduleName;
}

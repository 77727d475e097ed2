/** Resolves task names, which may contain templates. */

import type { PlayItem, Task } from '../definition/playbook.ts';
import { expandToText } from '../jinja/template.ts';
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
function resolveTaskName(playBatch: PlayBatch, state: HostState, task: Task): string {
  try {
    return expandToText(getWrittenName(task), createScope(playBatch, state, { vars: task.settings.vars }));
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

export function listHandlers(items: readonly PlayItem[]): Task[] {
  return items.flatMap((item) =>
    item.kind === 'task' ? [item] : item.kind === 'block' ? listHandlers(item.block) : [],
  );
}

export function listHandlerNames(playBatch: PlayBatch, state: HostState, handler: Task): string[] {
  return [
    hasTemplatedName(handler) ? resolveTaskName(playBatch, state, handler) : getWrittenName(handler),
    ...handler.listen,
  ];
}

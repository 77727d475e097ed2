/** Where a task is done, and as whom. */

import type { Settings, Task } from '../definition/playbook.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { textOf } from '../jinja/python-values.ts';
import { flagOf, templated } from '../jinja/template.ts';
import type { HostState } from './host-state.ts';
import type { Stage } from './run-context.ts';
import { placed, TaskError } from './task-error.ts';
import { OMIT } from './template-functions.ts';

/** @throws TaskError: there is no such host */
export function placeOf(
  { run: { hosts } }: Stage,
  state: HostState,
  { settings, place }: Task,
  scope: Scope,
): HostState {
  if (settings.delegateTo === undefined) return state;
  const value = templated(settings.delegateTo, scope);
  if (value === OMIT) return state;
  const name = textOf(value);
  const found = hosts.get(name);
  if (found !== undefined) return found;
  throw new TaskError(
    placed(place, `there is no host '${name}' to delegate to; there are ${[...hosts.keys()].join(', ')}`),
  );
}

/** The user that the task runs as; null: as the connection's shell. Without `become` it is whoever logs in, as in Ansible. */
export function userOf({ become, becomeUser }: Settings, { host }: HostState, scope: Scope): string | null {
  const { user: login, become: way } = host.connection;
  const isOther = become === undefined ? isTrue(host.vars['ansible_become']) : flagOf(become, scope);
  const user = isOther ? textOf(templated(becomeUser ?? host.vars['ansible_become_user'] ?? 'root', scope)) : login;
  if (login === 'root' || way !== 'none') return user === 'root' ? null : user;
  if (user === login) return null;
  throw new TaskError(`on ${host.name} tasks run as ${login}, who cannot become ${user}: say become: false`);
}

function isTrue(value: unknown): boolean {
  return value === true || /^(?:yes|true|on)$/i.test(String(value));
}

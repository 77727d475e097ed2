/**
 * Names the routes and request fields that older agents do not understand. lvsctl uses one only with an agent that
 * lists its name in its state.
 */
import type { AgentState } from './agent-state.ts';

/**
 * `timed_weight` stands for `until` in `POST /v1/weight`, `config_changes` for `base` in `PUT /v1/config`,
 * `withdrawal` for `POST /v1/withdraw` and `POST /v1/announce`, `trial` for the routes of a trial,
 * `roles_and_standbys` for the keys `role`, `standby` and `action: reset` in a configuration,
 * `key_replacement` for the files of `lvsctl replace-key`, `one_writer` and `shares` for those keys, and `history`
 * for the routes below `/v1/history`.
 */
export const CAPABILITIES = [
  'timed_weight',
  'config_changes',
  'withdrawal',
  'trial',
  'roles_and_standbys',
  'key_replacement',
  'one_writer',
  'history',
  'shares',
] as const;

export function hasCapability({ capabilities = [] }: AgentState, name: (typeof CAPABILITIES)[number]): boolean {
  return capabilities.includes(name);
}

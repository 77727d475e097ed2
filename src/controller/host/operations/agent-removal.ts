/** What `destroy` does on a director besides what every host gets that is wanted no longer: the agent goes, with all that it kept. */

import type { Command } from '../../transport/shell/command.ts';
import { AGENT, AGENT_UNIT, SCRIPT_USER, VRRP_UNIT } from '../desired/agent-units.ts';
import { NOTHING_PLACED, type Wanted } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type Outcome, outcome, run } from './operation.ts';

/** The host as if no topology had ever named it. */
export function nothingWanted({ host, cluster }: Wanted): Wanted {
  const lists = { modules: [], serves: [], inbound: [], stillOpen: [], onLink: [] };
  return { host, cluster, director: null, sysctls: {}, placed: NOTHING_PLACED, opens: false, ...lists };
}

/** systemctl(1): 5 is a unit that is not there. */
const NO_SUCH_UNIT = 5;

/** Both at once: the one that serves gives its addresses up, and each knows that it ends for good. */
export const STOP_AGENT: Command = {
  kind: 'run',
  argv: ['systemctl', 'stop', AGENT_UNIT, VRRP_UNIT],
  ok: [0, NO_SUCH_UNIT],
};

/** userdel(8): 6 is a user that does not exist. */
const NO_SUCH_USER = 6;

export function removeAgent({ agent, system }: HostFacts): Outcome {
  if (agent === null) return { nothing: 'no director' };
  const { releases, leftovers, command, exchangeKey } = agent;
  const isThere = releases.length > 0 || leftovers.length > 0 || command || exchangeKey !== null;
  const why = 'nothing of lvsctl stays';
  const changes: Change[] = [
    ...(isThere ? [{ sign: '-', what: `${AGENT.root} and what the agent kept`, why } as const] : []),
    ...(system.scriptUser ? [{ sign: '-', what: `user ${SCRIPT_USER}`, why } as const] : []),
  ];
  const folders = [AGENT.root, AGENT.config, AGENT.controlSocket].map((path) =>
    path === AGENT.root ? path : path.slice(0, path.lastIndexOf('/')),
  );
  const commands: Command[] = [
    ...(isThere ? [run('rm', '-rf', ...folders, AGENT.command)] : []),
    ...(system.scriptUser
      ? [{ kind: 'run', argv: ['userdel', SCRIPT_USER], ok: [0, NO_SUCH_USER] } satisfies Command]
      : []),
  ];
  return outcome(changes, commands, 'no agent is left');
}

/** Reads the state of one director. */
import { type DirectorView, isUnread, type UnreadDirector } from '../../model/status/director-view.ts';
import { type AgentFacts, agentFact } from '../host/facts/agent-status.ts';
import { unitsFact } from '../host/facts/systemd-units.ts';
import { KEEPALIVED_UNIT } from '../host/operations/keepalived-service.ts';
import type { Connection } from '../transport/ssh/connection.ts';
import { SCRIPT_TIMEOUT_MS, STATE_QUERIES } from './director-agent.ts';
import type { HostSnapshot, Target } from './read-hosts.ts';

/** @throws ConnectionFailure */
export async function readDirector({ wanted }: Target, connection: Connection): Promise<DirectorView> {
  const queries = [
    { name: agentFact.name, text: agentFact.script(STATE_QUERIES.quick) },
    { name: unitsFact.name, text: unitsFact.script([{ name: KEEPALIVED_UNIT, socket: null }]) },
  ];
  const { steps } = await connection.runScript(queries, { timeoutMs: SCRIPT_TIMEOUT_MS });
  const agent = agentFact.parse(steps[0]?.stdout ?? '');
  if (agent.state !== null || !unitsFact.parse(steps[1]?.stdout ?? '')[KEEPALIVED_UNIT]?.active)
    return toDirectorView(wanted.host, agent);
  const addresses = wanted.director?.interfaces.map(({ address }) => address) ?? [];
  const silence = 'still runs keepalived, which lvsctl cannot control';
  return { director: wanted.host, silence, foreign: { program: 'keepalived', addresses } };
}

/** @param agent - null or undefined if the host was not asked for its agent */
export function toDirectorView(director: string, agent: AgentFacts | null | undefined): DirectorView {
  if (agent?.state) return { director, state: agent.state };
  if (agent?.isHung)
    return { director, silence: `${agent.silence}; on ${director}, run: systemctl restart lvs-agent`, isHung: true };
  return { director, silence: `cannot read the agent's state: ${agent?.silence ?? 'lvsctl could not ask it'}` };
}

export function listHungDirectors(snapshots: readonly HostSnapshot[]): UnreadDirector[] {
  return snapshots
    .flatMap((own) => ('facts' in own ? toDirectorView(own.target.wanted.host, own.facts.agent) : []))
    .filter(isUnread)
    .filter(({ isHung }) => isHung);
}

/** Moves BIRD's BFD to a source port that RFC 5881 allows. BIRD keeps a port until its BFD protocol restarts. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import { BFD_PROTOCOL } from '../desired/bird-config.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

export const renewBfdPort: Operation = {
  name: 'bfd port',
  done: 'restarted BFD',
  decide(desired, facts) {
    const problem = findPortProblem(desired, facts);
    if (problem?.fix !== 'restart') return { nothing: 'BFD needs no new source port' };
    const why = `it is down, and some routers drop packets from its source port ${problem.port}`;
    return toOperationResult(
      [{ sign: '~', what: 'BFD restarted', why }],
      [runCommand('timeout', '30', 'birdc', 'restart', BFD_PROTOCOL)],
      '',
    );
  },
};

export function listBfdPortWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  const problem = findPortProblem(desired, facts);
  if (problem === undefined || problem.fix === 'restart') return [];
  const { key, first } = problem.allowed;
  const fix =
    problem.fix === 'range'
      ? `Remove ${key} from the director's \`sysctl\`, or let it start at ${first}.`
      : `A new port would interrupt the sessions that work. After the apply, run: lvsctl maintain ${desired.host} --run 'systemctl restart bird'`;
  return [
    hostFinding(
      'host.bgp_doubt',
      `a BFD session is down, and some routers drop packets from its source port ${problem.port}`,
      fix,
    ),
  ];
}

interface PortProblem {
  readonly port: number;
  readonly allowed: { readonly key: string; readonly first: number };
  readonly fix: 'range' | 'restart' | 'maintain';
}

/** A port matters only if a router does not answer. A restart of BFD that works would make the router move flows. */
function findPortProblem(
  { director, sysctls }: DesiredHost,
  { routingDaemon, agent }: HostFacts,
): PortProblem | undefined {
  const allowed = director?.bgp?.bfdPorts;
  const port = allowed && routingDaemon?.bfdPorts?.find((own) => own < allowed.first);
  const sessions = agent?.state?.bgp?.sessions ?? [];
  const isDown = sessions.some(({ isEstablished, bfd }) => isEstablished && bfd === 'down');
  if (allowed === undefined || port === undefined || !isDown) return undefined;
  if (Number.parseInt(sysctls[allowed.key] ?? '', 10) < allowed.first) return { port, allowed, fix: 'range' };
  return { port, allowed, fix: sessions.some(({ bfd }) => bfd === 'up') ? 'maintain' : 'restart' };
}

/** Reads from an agent's state which realservers have drained themselves. */
import { abbreviateNames } from '../repeated-lines.ts';
import type { AgentState, SelfDrainState } from './agent-state.ts';
import { formatUtcTime, STALE_DRAIN_MS } from './drain.ts';

export const SELF_DRAIN_REASONS: Readonly<Record<string, string>> = {
  shutdown: 'for a shutdown',
  command: 'with lvs-drain',
  status: 'with an HTTP status',
};

export function findSelfDrain(
  { selfDrains }: AgentState,
  realserver: string,
  service: string | null,
): SelfDrainState | undefined {
  return selfDrains?.find((own) => own.realserver === realserver && own.service === service);
}

/** Says how a self-drain ends, because lvsctl cannot end it. */
export function explainSelfDrainEnd({ realserver, reason }: SelfDrainState): string {
  if (reason === 'command') return `run lvs-drain end on ${realserver}`;
  return reason === 'status'
    ? `make the application on ${realserver} stop answering with the draining_status`
    : `wait until ${realserver} has booted and passes its checks`;
}

export function formatSelfDrainNotes({ selfDrains = [] }: AgentState): string[] {
  const groups = Map.groupBy(selfDrains, ({ realserver, reason, isNeeded }) => `${realserver} ${reason} ${isNeeded}`);
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const services = abbreviateNames([first, ...others].map(({ service }) => service));
    const effect = first.isNeeded
      ? `but still gets connections, because ${services} cannot do without it`
      : `and gets no new connections in ${services}`;
    return `${describeStart(first)}, ${effect}`;
  });
}

/** Only a drain that the realserver keeps confirming can last this long. */
export function formatStaleSelfDrainAlarms({ selfDrains = [], at }: AgentState): string[] {
  return selfDrains
    .filter(({ since }) => at - since >= STALE_DRAIN_MS)
    .map((own) => `${describeStart(own)}; to end that drain, ${explainSelfDrainEnd(own)}`);
}

function describeStart({ realserver, reason, since }: SelfDrainState): string {
  return `${realserver} began to drain itself at ${formatUtcTime(since)} UTC ${SELF_DRAIN_REASONS[reason] ?? `(${reason})`}`;
}

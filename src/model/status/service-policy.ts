/**
 * Formats alarms and notes about quorum, sorry servers, fail-open and slow start, which explain the weights in the IPVS
 * table.
 */
import type { AgentState, PolicyState } from './agent-state.ts';

/** Returns one alarm for each problem of the service. */
export function formatPolicyAlarms({ name, quorum, sorry, failOpen }: PolicyState): string[] {
  const alarms: string[] = [];
  if (quorum.state === 'down') {
    const { alive, needed, since } = quorum;
    const weights = `living realservers weigh ${alive}, and it needs ${needed}`;
    alarms.push(
      `${name} has no quorum since ${formatTime(since)}: ${weights}${SORRY_SERVER_SUFFIXES[sorry ?? 'none']}`,
    );
  } else if (sorry === 'down') alarms.push(`the sorry server of ${name} is down`);
  if (failOpen !== null) {
    const failing = failOpen.realservers.join(', ');
    alarms.push(
      `${name} fails open since ${formatTime(failOpen.since)}: ${failing} fail their checks and go on serving`,
    );
  }
  return alarms;
}

const SORRY_SERVER_SUFFIXES = {
  none: '',
  serves: '; the sorry server serves',
  ready: '',
  down: '; the sorry server is down, too',
} as const;

/** Returns notes about states that are normal but affect the table. */
export function formatPolicyNotes({ policies = [], waiting = [] }: AgentState): string[] {
  return [
    ...policies.flatMap(formatSlowStartNotes),
    ...waiting.map((name) => `${name} waits here until this director is MASTER`),
  ];
}

function formatSlowStartNotes({ name, rising }: PolicyState): string[] {
  return rising.map(
    ({ realserver, weight, until }) =>
      `${realserver} of ${name} starts slowly: weight ${weight} from ${formatTime(until)} on`,
  );
}

/** Formats the time in UTC. */
function formatTime(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(0, 19).replace('T', ' ');
}

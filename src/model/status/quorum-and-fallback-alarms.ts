/**
 * Formats alarms and notes about quorum, sorry servers, fail-open and slow start, which explain the weights in the IPVS
 * table.
 */

import type { AgentState, PolicyState } from './agent-state.ts';
import { formatUtcTime } from './drain.ts';

/** Returns one alarm for each problem of the service. */
export function formatPolicyAlarms({ name, quorum, sorry, failOpen }: PolicyState): string[] {
  const alarms: string[] = [];
  if (quorum.state === 'down') {
    const { alive, needed, since } = quorum;
    const weights = `the weight of its healthy realservers is ${alive}, but ${needed} is required`;
    alarms.push(
      `service ${name} lost its quorum at ${formatUtcTime(since)} UTC: ${weights}${SORRY_SERVER_SUFFIXES[sorry ?? 'none'] ?? ''}`,
    );
  } else if (sorry === 'down') alarms.push(`the sorry server of service ${name} is down`);
  if (failOpen !== null) {
    const names = failOpen.realservers.join(', ');
    const problem =
      quorum.alive + quorum.undecided === 0
        ? `ALL realservers are failing; traffic is still sent to them (fail_open): ${names}`
        : `most realservers are failing; traffic is still sent to them (fail_open): ${names}`;
    alarms.push(`service ${name}: ${problem}, since ${formatUtcTime(failOpen.since)} UTC`);
  }
  return alarms;
}

const SORRY_SERVER_SUFFIXES: Readonly<Record<string, string>> = {
  serves: '; traffic goes to the sorry server',
  down: '; the sorry server is also down',
};

/** Returns notes about conditions that affect the IPVS table but are not problems, such as slow start. */
export function formatPolicyNotes({ policies = [], waiting = [] }: AgentState): string[] {
  return [
    ...policies.flatMap(formatSlowStartNotes),
    ...waiting.map((name) => `service ${name} is inactive until this director becomes MASTER (only_when_master)`),
  ];
}

function formatSlowStartNotes({ name, rising }: PolicyState): string[] {
  return rising.map(
    ({ realserver, weight, until }) =>
      `${realserver} is in slow start for service ${name} and reaches weight ${weight} at ${formatUtcTime(until)} UTC`,
  );
}

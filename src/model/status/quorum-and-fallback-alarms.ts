/**
 * Formats alarms and notes about quorum, roles, standbys, sorry servers, fail-open, suspects and slow start, which
 * explain the weights in the IPVS table.
 */

import { type Finding, hostFinding } from '../finding.ts';
import type { FindingCode } from '../finding-table.ts';
import { abbreviateNames } from '../repeated-lines.ts';
import type { AgentState, PolicyState } from './agent-state.ts';
import { formatUtcTime } from './drain.ts';
import { describeSecondWriters, listRoleHolders } from './roles-and-standbys.ts';
import { formatSelfDrainNotes } from './self-drains.ts';
import { describeShares } from './share-notes.ts';

export function listPolicyAlarms(policy: PolicyState): Finding[] {
  const { name, quorum, sorry, failOpen, writer } = policy;
  const alarms: Finding[] = [];
  const add = (code: FindingCode, text: string) => alarms.push(hostFinding(code, text, [], { service: name }));
  for (const text of formatStandbyAlarm(policy)) add('agent.fallback', text);
  if (writer?.claimants.length) {
    const hint =
      'make sure that the database has one primary; to move the clients, run `lvsctl drain` for the wrong one';
    alarms.push(hostFinding('agent.second_writer', describeSecondWriters(name, writer), hint, { service: name }));
  }
  if (quorum.state === 'down') {
    const weights =
      writer?.realserver === null && writer.waiting.length > 0
        ? `${writer.chosen ?? 'its writer'} cannot be used here, and no other realserver may be the writer yet`
        : `the weight of its healthy realservers is ${quorum.alive}, but ${quorum.needed} is required`;
    const lost = `service ${name} lost its quorum at ${formatUtcTime(quorum.since)} UTC`;
    add('agent.quorum_lost', `${lost}: ${weights}${SORRY_SERVER_SUFFIXES[sorry ?? 'none'] ?? ''}`);
  } else if (sorry === 'down') add('agent.fallback', `the sorry server of service ${name} is down`);
  if (failOpen !== null) {
    const problem = `${quorum.alive + quorum.undecided === 0 ? 'ALL' : 'most'} realservers are failing`;
    const names = `${failOpen.realservers.join(', ')}, since ${formatUtcTime(failOpen.since)} UTC`;
    add('agent.fallback', `service ${name}: ${problem}; traffic is still sent to them (fail_open): ${names}`);
  }
  return alarms;
}

function formatStandbyAlarm({ name, standbys }: PolicyState): string[] {
  if (standbys?.since == null) return [];
  const { since, failBackAt, waiting } = standbys;
  if (failBackAt === null && waiting.length > 0)
    return [
      `service ${name} has too few realservers: its clients can fail here, and its standbys wait until this director ` +
        'withdraws, because another director still uses the normal realservers (fail_back.connections: reset)',
    ];
  const outlook =
    failBackAt === null
      ? ', because too few of its other realservers can serve'
      : `; the traffic returns at ${formatUtcTime(failBackAt)} UTC`;
  return [`the standbys of service ${name} have served since ${formatUtcTime(since)} UTC${outlook}`];
}

const SORRY_SERVER_SUFFIXES: Readonly<Record<string, string>> = {
  serves: '; traffic goes to the sorry server',
  down: '; the sorry server is also down',
};

/** Returns notes about conditions that affect the IPVS table but are not problems, such as slow start. */
export function formatPolicyNotes(state: AgentState): string[] {
  const { checks, policies = [], waiting = [] } = state;
  return [
    ...formatSelfDrainNotes(state),
    ...formatRoleNotes(checks),
    ...policies.flatMap(({ name, writer }) =>
      writer?.realserver ? `the writer of service ${name} is ${writer.realserver}` : [],
    ),
    ...(state.shares ?? []).map((own) => describeShares(own)),
    ...policies.flatMap(formatStandbyNote),
    ...policies.flatMap(formatSuspectNotes),
    ...policies.flatMap(formatSlowStartNotes),
    ...waiting.map((name) => `service ${name} is inactive until this director becomes MASTER (only_when_master)`),
  ];
}

function formatRoleNotes(checks: AgentState['checks']): string[] {
  const services = new Set(checks.flatMap(({ role, service }) => (role ? service : [])));
  const relevant = checks.filter(({ service }) => services.has(service));
  return [...Map.groupBy(relevant, ({ service }) => service)].map(
    ([service, own]) =>
      `the role of service ${service} is on ${abbreviateNames(listRoleHolders(own) ?? []) || 'no realserver'}`,
  );
}

function formatStandbyNote({ name, standbys }: PolicyState): string[] {
  if (standbys?.since !== null || standbys.waiting.length === 0) return [];
  return [`on standby for service ${name}: ${abbreviateNames(standbys.waiting)}`];
}

function formatSuspectNotes({ name, suspects }: PolicyState): string[] {
  return (suspects?.realservers ?? []).map(
    (realserver) => `${realserver} is suspect in service ${name}, and gets no new connections until a probe passes`,
  );
}

function formatSlowStartNotes({ name, rising }: PolicyState): string[] {
  return rising.map(
    ({ realserver, weight, until }) =>
      `${realserver} is in slow start for service ${name} and reaches weight ${weight} at ${formatUtcTime(until)} UTC`,
  );
}

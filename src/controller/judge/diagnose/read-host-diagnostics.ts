/** Reads what only `lvsctl doctor` needs from one host. A failed read becomes a "not verified" finding. */

import { posix } from 'node:path';
import type { Address } from '../../../model/address.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { ArpAnswer, ArpQuestion } from '../../../model/status/arp-answers.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import { diagnosticsFact, type HostDiagnostics } from '../../host/facts/diagnostics.ts';
import type { AgentClient } from '../../reach/agent-client/client.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { getSystem } from '../../system.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { describeError } from '../verify/path-finding.ts';

const TIMEOUT_MS = 20_000;
/** The maximum age of the events that are used. They reveal problems that the agent has already corrected. */
const RECENT_MS = 600_000;

export interface HostReading<Value> {
  /** Empty or incomplete if `unverified` has an entry. */
  readonly value: Value;
  readonly unverified: readonly Finding[];
}

const AGENT_FOLDERS = [AGENT_PATHS.config, AGENT_PATHS.controlSocket].map((path) => posix.dirname(path));

/** @param vips - the addresses whose MAC addresses are looked up */
export async function readDiagnostics(
  { host, director }: Pick<DesiredHost, 'host' | 'director'>,
  connection: Pick<Connection, 'runScript'>,
  vips: readonly Address[] = [],
): Promise<HostReading<HostDiagnostics>> {
  const subject = director === null ? { realserver: host } : { director: host };
  try {
    const step = {
      name: diagnosticsFact.name,
      text: diagnosticsFact.script({ vips, folders: director === null ? [] : AGENT_FOLDERS }),
    };
    const [result] = (await connection.runScript([step], { timeoutMs: TIMEOUT_MS, cutsOutput: true })).steps;
    if (result?.exitCode !== 0)
      throw new Error(`a command failed: ${result?.stderr.trim().slice(0, 200) || 'no message'}`);
    if (result.truncated) throw new Error('the output is too long');
    const value = diagnosticsFact.parse(result.stdout);
    const unverified = value.unmeasuredFolders.map((folder) => {
      const message = `cannot check the free space of ${folder} on ${host}: df gave no result`;
      return createFinding('host.disk_not_read', subject, message, [
        `to see the error, run on ${host}: df -Pk ${folder}`,
      ]);
    });
    return { value, unverified };
  } catch (error) {
    const message = `cannot check the disks, conntrack table, interfaces and ARP answers on ${host}: ${describeError(error)}`;
    const fix = `check the load on ${host} and that df, ss and ip answer there, then run lvsctl doctor again`;
    return {
      value: diagnosticsFact.parse(''),
      unverified: [createFinding('host.diagnostics_not_read', subject, message, [fix])],
    };
  }
}

export async function fetchRecentEvents(
  client: Pick<AgentClient, 'director' | 'storedEvents'>,
): Promise<HostReading<AgentEvent[]>> {
  const { director } = client;
  try {
    const events = await client.storedEvents(TIMEOUT_MS);
    const oldest = Math.max(events.at(-1)?.at ?? 0, getSystem().wall()) - RECENT_MS;
    return { value: events.filter(({ at }) => at >= oldest), unverified: [] };
  } catch (error) {
    const message = `cannot check whether another program changed the IPVS table on ${director}: ${describeError(error).replace(`${director}: `, '')}`;
    const hint = `on ${director}: journalctl -u lvs-agent -n 50`;
    return { value: [], unverified: [createFinding('host.events_not_read', { director }, message, [hint])] };
  }
}

export async function fetchArpAnswers(
  agent: Pick<DirectorAgent, 'name' | 'arpAnswers'>,
  questions: readonly ArpQuestion[],
): Promise<HostReading<ArpAnswer[]>> {
  const director = agent.name;
  try {
    return { value: questions.length === 0 ? [] : await agent.arpAnswers(questions), unverified: [] };
  } catch (error) {
    const cause = describeError(error).replace(`${director}: `, '');
    const isOld = cause.endsWith('(status 404)');
    const message = `cannot list the hosts that answer ARP for the VIPs on ${director}: ${isOld ? 'its agent is too old' : cause}`;
    const fix = isOld ? 'lvsctl apply   # upgrades the agent' : `on ${director}: ip link show`;
    return { value: [], unverified: [createFinding('host.diagnostics_not_read', { director }, message, [fix])] };
  }
}

/** A client for one director's agent that works over an existing SSH connection. */

import type { Address } from '../../model/address.ts';
import type { ConnectionEntry } from '../../model/ipvs-connection.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import { type ArpAnswer, type ArpQuestion, arpReplySchema, MAX_ARP_QUESTIONS } from '../../model/status/arp-answers.ts';
import { type TrackedSample, trackedSampleSchema } from '../../model/status/tracked-sample.ts';
import { agentFact } from '../host/facts/agent-status.ts';
import {
  type EstablishedConnections,
  type EstablishedQuery,
  establishedFact,
} from '../host/facts/established-connections.ts';
import type { Listing } from '../host/facts/limited-grep.ts';
import { type ListeningSocket, listeningSocketsFact } from '../host/facts/listening-sockets.ts';
import { realserverEntriesFact } from '../host/facts/realserver-entries.ts';
import { AGENT_STEP, buildAgentRequest } from '../host/operations/agent-service.ts';
import { AGENT_QUERY } from '../host/operations/required-host-facts.ts';
import type { Step } from '../transport/shell/script-step-types.ts';
import type { Connection } from '../transport/ssh/connection.ts';
import { parseAgentError, parseAgentReply } from './agent-error.ts';
import { HostError } from './host-failure.ts';

/** A client for the agent on one director. Every method can throw HostError or an SSH transport error. */
export interface DirectorAgent {
  readonly name: string;
  /** @param wait - `quick` is for a caller that reports a missed read, or repeats it */
  state(wait?: keyof typeof STATE_QUERIES): Promise<AgentState>;
  /** Sends one request for each body, in one script. If some are refused, the others are still sent. */
  post(path: string, ...bodies: readonly object[]): Promise<void>;
  established(query: EstablishedQuery): Promise<EstablishedConnections>;
  /** Samples the connections that the director routes, or looks for those with these keys. */
  tracked(keys?: readonly string[]): Promise<TrackedSample>;
  /** Lists every other host that answers ARP for these addresses. */
  arpAnswers(questions: readonly ArpQuestion[]): Promise<ArpAnswer[]>;
  listeners(): Promise<readonly ListeningSocket[]>;
  /** Lists the IPVS connection entries that lead to these realserver addresses. */
  entries(realservers: readonly Address[]): Promise<Listing<ConnectionEntry>>;
}

const AGENT_SECONDS = 15;
/** Longer than the agent's limit, so that only a silent connection reaches it. */
export const SCRIPT_TIMEOUT_MS = (AGENT_SECONDS + 3) * 1000;
export const STATE_QUERIES = {
  quick: { ...AGENT_QUERY, waitSeconds: { ...AGENT_QUERY.waitSeconds, max: AGENT_SECONDS } },
  patient: { ...AGENT_QUERY, waitSeconds: { min: AGENT_SECONDS, max: AGENT_SECONDS } },
} as const;
const EXTRA_STEP_MS = 2_000;

export function createDirectorAgent(name: string, connection: Connection, signal?: AbortSignal): DirectorAgent {
  const runAll = async (script: readonly Step[]): Promise<string[]> => {
    const { steps, failed } = await connection.runScript(script, {
      timeoutMs: SCRIPT_TIMEOUT_MS + (script.length - 1) * EXTRA_STEP_MS,
      ...(signal ? { signal } : {}),
    });
    if (failed !== null) throw new HostError(name, `${failed.name} failed: ${failed.stderr.trim().slice(0, 300)}`);
    return script.map((_step, index) => steps[index]?.stdout ?? '');
  };
  const run = async (step: Step): Promise<string> => (await runAll([step])).join('');
  const post = async (path: string, bodies: readonly object[]): Promise<string[]> => {
    const requests = bodies.map((body) => buildAgentRequest('POST', path, `${JSON.stringify(body)}\n`, AGENT_SECONDS));
    const responses = await runAll(requests.map((request) => ({ name: AGENT_STEP, commands: [request] })));
    const refusal = responses.map(parseAgentError).find((error) => error !== null);
    if (refusal !== undefined) throw new HostError(name, `the agent request failed: ${refusal}`);
    return responses;
  };
  return {
    name,
    async state(wait = 'patient') {
      const output = await run({ name: agentFact.name, text: agentFact.script(STATE_QUERIES[wait]) });
      const { state, silence } = agentFact.parse(output);
      if (state === null) throw new HostError(name, `cannot read the agent's state: ${silence}`);
      return state;
    },
    post: async (path, ...bodies) => void (await post(path, bodies)),
    async tracked(keys) {
      const [response = ''] = await post('/v1/tracked', [{ keys }]);
      const sample = trackedSampleSchema.safeParse(parseAgentReply(response));
      if (!sample.success) throw new HostError(name, 'the agent did not list its conntrack table');
      return sample.data;
    },
    async arpAnswers(questions) {
      const parts = Map.groupBy(questions, (_, index) => Math.floor(index / MAX_ARP_QUESTIONS));
      const bodies = [...parts.values()].map((vips) => ({ vips }));
      return (await post('/v1/arp', bodies)).flatMap((response) => {
        const reply = arpReplySchema.safeParse(parseAgentReply(response));
        if (!reply.success) throw new HostError(name, 'the agent did not list the ARP answers');
        return reply.data.answers;
      });
    },
    async established(query) {
      const text = establishedFact.script(query);
      return establishedFact.parse(await run({ name: establishedFact.name, text }));
    },
    async listeners() {
      const text = listeningSocketsFact.script(null);
      return listeningSocketsFact.parse(await run({ name: listeningSocketsFact.name, text }));
    },
    async entries(realservers) {
      const text = realserverEntriesFact.script(realservers);
      return realserverEntriesFact.parse(await run({ name: realserverEntriesFact.name, text }));
    },
  };
}

/**
 * Asks an agent to run its new checks without their `warmup` delay. If the request fails, as it does with an agent of
 * release 0.1.0, the results only take longer.
 */
export async function runNewChecks(director: string, connection: Connection, signal?: AbortSignal): Promise<void> {
  await createDirectorAgent(director, connection, signal)
    .post('/v1/checks/run', {})
    .catch(() => undefined);
}

/** Asks an agent to probe paths, in batches that it can finish within its time limit. */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { pathProbeReport } from '../../../model/status/path-probe-report.ts';
import { parseRawHttpResponse } from '../../host/facts/http-response.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import { parseAgentError } from '../../reach/agent-error.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { describeError } from './path-finding.ts';
import { listUnsentProbes, type ProbeOutcome, type ProbeResult } from './path-probe-rules.ts';

/** The agent stops its probes after 20 s, and their repeats after 20 s more. */
const PROBE_SECONDS = 85;
/** With names of the greatest length, a request for this many paths still fits in the agent's 256 KiB. */
const MAX_BATCH_PATHS = 800;
/** No further batch is sent after this many paths got no answer, because each of them takes seconds. */
const MAX_UNANSWERED = 500;

/**
 * The requests use the open root shell, because a new SSH channel with its own `sudo` takes a second on a small host.
 * @param services - each with only the realservers to test
 */
export async function requestProbes(
  connection: Connection,
  services: readonly ServiceConfig[],
  signal: AbortSignal | undefined,
): Promise<ProbeOutcome> {
  const results: ProbeResult[] = [];
  let unanswered = 0;
  let stopReason: string | undefined;
  for (const batch of splitIntoBatches(services)) {
    const outcome = stopReason === undefined ? await requestBatch(connection, batch, signal) : { reason: stopReason };
    if ('reason' in outcome) {
      if (results.length === 0) return outcome;
      stopReason = outcome.reason;
      results.push(
        ...listUnsentProbes(batch).map((probe) => ({
          ...probe,
          detail: outcome.reason,
          ...(outcome.unread && { unread: outcome.unread }),
        })),
      );
      continue;
    }
    for (const probe of outcome) results.push(probe);
    unanswered += outcome.filter((probe) => probe.outcome === 'timeout').length;
    if (unanswered >= MAX_UNANSWERED) stopReason = `${MAX_UNANSWERED} other paths got no answer, which is the limit`;
  }
  return results;
}

function splitIntoBatches(services: readonly ServiceConfig[]): ServiceConfig[][] {
  const batches: ServiceConfig[][] = [];
  let room = 0;
  for (const service of services) {
    const size = Math.max(1, service.listen.length);
    const realservers = [...Map.groupBy(service.realservers, ({ name }) => name).values()];
    while (realservers.length > 0) {
      if (room < size) {
        batches.push([]);
        room = Math.max(size, MAX_BATCH_PATHS);
      }
      const part = realservers.splice(0, Math.floor(room / size)).flat();
      batches.at(-1)?.push({ ...service, realservers: part });
      room -= part.length * size;
    }
  }
  return batches;
}

async function requestBatch(
  connection: Connection,
  batch: readonly ServiceConfig[],
  signal: AbortSignal | undefined,
): Promise<ProbeOutcome> {
  const only = new Map(batch.map(({ name, realservers }) => [name, realservers.map((own) => own.name)]));
  // An agent before 0.13.0 ignores `paths`, and probes each of the realservers in each of the services.
  const body = { services: [...only.keys()], realservers: [...new Set([...only.values()].flat())], paths: [...only] };
  try {
    const request = buildAgentRequest('POST', '/v1/probe', `${JSON.stringify(body)}\n`, PROBE_SECONDS);
    const limits = { timeoutMs: (PROBE_SECONDS + 5) * 1000, ...(signal ? { signal } : {}) };
    const { steps } = await connection.runScript([{ name: AGENT_STEP, commands: [request] }], limits);
    const outcome = parseProbeResponse(steps[0]?.stdout ?? '');
    return 'reason' in outcome
      ? outcome
      : outcome.filter((probe) => only.get(probe.service)?.includes(probe.realserver));
  } catch (error) {
    return { reason: describeError(error), unread: true };
  }
}

function parseProbeResponse(printed: string): ProbeOutcome {
  const response = parseRawHttpResponse(printed);
  if (response?.status === 404) return { reason: 'its agent is too old; lvsctl apply upgrades it' };
  if (response?.status !== 200)
    return { reason: `the request to its agent failed: ${parseAgentError(printed)}`, unread: true };
  const probes = pathProbeReport.safeParse(JSON.parse(response.body)).data?.probes;
  return probes ?? { reason: "its agent's response is not understood" };
}

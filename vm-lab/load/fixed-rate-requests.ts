/**
 * Sends requests on a fixed schedule. Each request uses a new connection and does not wait for earlier requests. An
 * outage is therefore detected by the next scheduled request, and a slow response does not delay other requests.
 */
import type { Socket } from 'node:net';
import { pause } from './abortable-sleep.ts';
import { nowMs } from './clock.ts';
import { dial, getFailureCause, type Target } from './connect-to-target.ts';
import { formatRequest, parseResponse } from './http.ts';
import { findLongestOutage } from './outage-duration.ts';
import {
  addLateOutcome,
  addOutcome,
  createStatistics,
  finalizeStatistics,
  type Gap,
  type Outcome,
  type RequestStatistics,
} from './request-statistics.ts';

export interface RequestsPlan {
  readonly target: Target;
  /** Time between the starts of two requests. */
  readonly intervalMs: number;
  /** The time limit for one request, from its start to the last byte of the response. */
  readonly timeoutMs: number;
  /**
   * The maximum number of requests. The load test ends after `count` requests or after `durationMs`, whichever comes
   * first.
   */
  readonly count: number;
  readonly durationMs: number;
  /**
   * The response that counts as success: a web page, or a refused connection. A director refuses connections to a VIP
   * port that has no service. A refusal therefore proves that the VIP is reachable, without creating an IPVS connection
   * entry.
   * @default 'page'
   */
  readonly expects?: 'page' | 'refusal';
  /** A request that succeeds after more than this time is reported as delayed. By default, none is. */
  readonly delayedAfterMs?: number;
}

export interface RequestsReport extends RequestStatistics {
  /**
   * The longest time by which the load generator started a request late. This delay limits the accuracy of the results.
   */
  readonly latestBeginMs: number;
  /**
   * The longest period in which all requests failed. It is based on the start times of requests, whereas `longestGap`
   * is based on the completion times of responses.
   */
  readonly longestOutage: Gap;
}

/**
 * Sends requests until all planned requests are done or `stop` is aborted. `emit` receives the statistics every 100 ms,
 * and receives each failure and delay immediately.
 */
export async function runRequests(
  plan: RequestsPlan,
  stop: AbortSignal,
  emit: (line: object) => void,
): Promise<RequestsReport> {
  const startedMs = nowMs();
  const open = new Set<Promise<void>>();
  let statistics = createStatistics(startedMs);
  let latestBeginMs = 0;
  let isOver = false;
  const failedMs: number[] = [];
  const getStats = () => ({ latestBeginMs, longestOutage: findLongestOutage(failedMs, plan.intervalMs) });
  const ticker = setInterval(() => emit({ kind: 'tick', ...statistics, ...getStats() }), 100);
  const startRequest = async (dueMs: number): Promise<void> => {
    latestBeginMs = Math.max(latestBeginMs, nowMs() - dueMs);
    const outcome = await sendRequest(plan, dueMs);
    statistics = isOver ? addLateOutcome(statistics, outcome) : addOutcome(statistics, outcome);
    if (outcome.cause === undefined) {
      if (outcome.endedMs - dueMs > (plan.delayedAfterMs ?? Infinity)) emit({ kind: 'delay', ...outcome });
      return;
    }
    failedMs.push(dueMs);
    emit({ kind: 'failure', ...outcome });
  };
  const shouldContinue = (sent: number) =>
    sent < plan.count && sent * plan.intervalMs < plan.durationMs && !stop.aborted;
  for (let sent = 0; shouldContinue(sent); sent += 1) {
    const dueMs = startedMs + sent * plan.intervalMs;
    await pause(dueMs - nowMs(), stop);
    if (stop.aborted) break;
    const running = startRequest(dueMs).finally(() => open.delete(running));
    open.add(running);
  }
  statistics = finalizeStatistics(statistics, nowMs());
  isOver = true;
  await Promise.all(open);
  clearInterval(ticker);
  return { ...statistics, ...getStats() };
}

function sendRequest(plan: RequestsPlan, startedMs: number): Promise<Outcome> {
  const { target } = plan;
  return new Promise((resolve) => {
    let bytes = '';
    const socket: Socket = dial(target, () => socket.write(formatRequest(target.address, target.path, 'close')));
    const settle = (rest: Pick<Outcome, 'server' | 'cause'>) => {
      clearTimeout(timer);
      socket.destroy();
      resolve({ startedMs, endedMs: nowMs(), ...rest });
    };
    const timer = setTimeout(() => settle({ cause: 'timeout' }), plan.timeoutMs - (nowMs() - startedMs));
    socket.setEncoding('latin1');
    socket.on('error', (error) => {
      const cause = getFailureCause(error);
      settle(plan.expects === 'refusal' && cause === 'refused' ? { server: cause } : { cause });
    });
    socket.on('close', () => settle({ cause: 'closed' }));
    socket.on('data', (chunk) => {
      bytes += chunk;
      const outcome = parseOutcome(bytes);
      if (outcome !== undefined) settle(outcome);
    });
  });
}

function parseOutcome(bytes: string): Pick<Outcome, 'server' | 'cause'> | undefined {
  try {
    const response = parseResponse(bytes);
    if (response === undefined) return undefined;
    return response.status === 200 ? { server: response.body.trim() } : { cause: `status ${response.status}` };
  } catch (error) {
    return { cause: error instanceof Error ? error.message : String(error) };
  }
}

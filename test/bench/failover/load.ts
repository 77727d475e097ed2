/**
 * Generates the load for one round: new connections at a fixed rate, VIP probes if that rate is too low to measure an
 * outage, idle keep-alive connections (some opened early, others continuously), and downloads. Each kind uses its own
 * source address, so that no kernel mistakes a connection for an earlier one.
 */
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { startLongLivedConnections, startRequests } from '../../../vm-lab/traffic.ts';
import { CLOSED_PORT_URL, SERVICE_URL } from './cluster.ts';
import { countLostConnections, type LostConnections } from './lost-connections.ts';

const EARLY_CONNECTIONS = 25;
export const DOWNLOADS = 10;
/** Opens slightly more than 25 connections per second. */
const OPEN_INTERVAL_MS = 35;
/** Below this rate, the requests alone are too sparse to measure an outage. */
const PROBES_PER_SECOND = 100;
/** Shorter than the SYN retransmission timeout (1 s), but long enough for a busy machine to respond. */
const TIMEOUT_MS = 900;
/**
 * TCP retransmits after 0.2, 0.6, 1.4, 3 and 6.2 s, so a download resumes only after 6.2 s if there is no MASTER for
 * 3.6 s.
 */
const STALL_TIMEOUT_MS = 10_000;

export interface LoadMeasurement extends LostConnections {
  readonly gapMs: number;
  readonly sent: number;
  readonly failed: number;
  readonly causes: Readonly<Record<string, number>>;
  /** The load generator's own worst delay. */
  readonly ownLatenessMs: number;
}

export interface Load {
  /** Resolves when a request that started after `sinceMs` (Unix time) has succeeded. */
  waitForSuccess(sinceMs: number, timeoutMs: number): Promise<void>;
  /**
   * Stops the load and verifies every connection.
   * @param faultStartMs - Unix time of the fault; connections open at that time are counted
   */
  end(faultStartMs: number): Promise<LoadMeasurement>;
}

/**
 * Resolves when the early connections are open and have received data, and new ones have been opening for over a
 * second.
 */
export async function startLoad(lab: Lab, rate: number): Promise<Load> {
  const common = { freshSource: true, timeoutMs: TIMEOUT_MS };
  const requests = startRequests(lab, SERVICE_URL, { ...common, intervalMs: 1000 / rate });
  const probes =
    rate >= PROBES_PER_SECOND
      ? requests
      : startRequests(lab, CLOSED_PORT_URL, { ...common, intervalMs: 1000 / PROBES_PER_SECOND, expects: 'refusal' });
  const held = { freshSource: true, everyMs: 0, patienceMs: STALL_TIMEOUT_MS };
  const early = startLongLivedConnections(lab, SERVICE_URL, {
    ...held,
    connections: EARLY_CONNECTIONS,
    downloads: DOWNLOADS,
    spacingMs: 10,
  });
  const all = [requests, probes, early];
  const endAll = () => Promise.allSettled([...all, late].map((item) => item.stop()));
  const late = startLongLivedConnections(lab, SERVICE_URL, {
    ...held,
    connections: 5_000,
    spacingMs: OPEN_INTERVAL_MS,
  });
  try {
    await early.until(
      ({ held: open }) => open.filter(({ received }) => received > 0).length >= EARLY_CONNECTIONS + DOWNLOADS,
      20_000,
    );
    await probes.until(({ succeeded }) => succeeded >= 50, 20_000);
    await late.until(({ held: open }) => open.length * OPEN_INTERVAL_MS >= 1_200, 20_000);
  } catch (error) {
    await endAll();
    throw error;
  }
  return {
    waitForSuccess: async (sinceMs, timeoutMs) => {
      await probes.until(({ lastSuccessMs }) => lastSuccessMs > sinceMs + TIMEOUT_MS, timeoutMs);
    },
    end: async (faultStartMs) => {
      const [requestReport, probeReport, earlyReport, lateReport] = await Promise.all([
        requests.stop(),
        probes.stop(),
        early.stop(),
        late.stop(),
      ]);
      return {
        gapMs: probeReport.longestOutage.ms,
        sent: requestReport.sent,
        failed: requestReport.failed,
        causes: requestReport.causes,
        ownLatenessMs: Math.max(requestReport.latestBeginMs, probeReport.latestBeginMs),
        ...countLostConnections(earlyReport.held, lateReport.held, faultStartMs),
      };
    },
  };
}

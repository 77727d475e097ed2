/**
 * The load of a round: new connections at a rate, probes of the VIP where that rate is too low to measure a gap, idle
 * keep-alive connections of which some are being opened all the time, and downloads. Each comes from an address of its own,
 * so that no kernel on the way takes a connection for an earlier one.
 */
import type { Lab } from '../../../vm-lab/lab.ts';
import { startHeldConnections, startRequests } from '../../../vm-lab/traffic.ts';
import { CLOSED_PORT_URL, SERVICE_URL } from './cluster.ts';
import { countLostConnections, type LostConnections } from './lost-connections.ts';

const EARLY_CONNECTIONS = 25;
export const DOWNLOADS = 10;
/** So fast that 25 are opened in a second, with some to spare. */
const OPEN_INTERVAL_MS = 35;
/** Below this rate the requests alone cannot tell a gap. */
const PROBES_A_SECOND = 100;
/** Less than TCP waits before it repeats a lost SYN (1 s), more than a busy machine needs for an answer. */
const TIMEOUT_MS = 900;
/** TCP repeats what was lost after 0.2, 0.6, 1.4, 3 and 6.2 s: a download goes on so late after 3.6 s without a MASTER. */
const STALL_TIMEOUT_MS = 10_000;

export interface LoadMeasurement extends LostConnections {
  readonly gapMs: number;
  readonly sent: number;
  readonly failed: number;
  readonly causes: Readonly<Record<string, number>>;
  /** How late the generator itself was, at worst. */
  readonly ownLatenessMs: number;
}

export interface Load {
  /** Resolves when a request that was begun after `sinceMs` (epoch) was answered. */
  waitForSuccess(sinceMs: number, timeoutMs: number): Promise<void>;
  /** Every connection must prove that it works. @param brokenMs when the fault began (epoch): what was open then counts. */
  end(faultStartMs: number): Promise<LoadMeasurement>;
}

/** Resolves when everything is open and has been answered, and the last second of openings has passed. */
export async function startLoad(lab: Lab, rate: number): Promise<Load> {
  const common = { freshSource: true, timeoutMs: TIMEOUT_MS };
  const requests = startRequests(lab, SERVICE_URL, { ...common, intervalMs: 1000 / rate });
  const probes =
    rate >= PROBES_A_SECOND
      ? requests
      : startRequests(lab, CLOSED_PORT_URL, { ...common, intervalMs: 1000 / PROBES_A_SECOND, expects: 'refusal' });
  const held = { freshSource: true, everyMs: 0, patienceMs: STALL_TIMEOUT_MS };
  const early = startHeldConnections(lab, SERVICE_URL, {
    ...held,
    connections: EARLY_CONNECTIONS,
    downloads: DOWNLOADS,
    spacingMs: 10,
  });
  const all = [requests, probes, early];
  const endAll = () => Promise.allSettled([...all, late].map((item) => item.stop()));
  const late = startHeldConnections(lab, SERVICE_URL, { ...held, connections: 5_000, spacingMs: OPEN_INTERVAL_MS });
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

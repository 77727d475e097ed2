/** Decides how long a state finding may last after a change before it counts. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { Finding } from '../../../model/finding.ts';
import type { FindingCode } from '../../../model/finding-table.ts';

/** The agent reads the IPVS table, and gets a report from its VRRP process, at least once a second. */
const REPORT_DELAY_MS = 1_500;
/** A starting agent waits up to 2 s for its peers, which send a message every second. */
const PEER_DELAY_MS = 3_000;
const FIXED_DELAYS_MS: Readonly<Partial<Record<FindingCode, number>>> = {
  // Most commands that fail do so at once. `failover` and `maintain` have their own, longer wait.
  'state.master_command_pending': 10_000,
  'state.confirm_denied': 30_000,
  // The agent pauses between two scans of the firewall.
  'host.firewall_blocks': 20_000,
  'host.traffic_captured': 20_000,
  // A BGP session needs a few seconds after a reset. A joining director also waits for its link, checks and resync.
  'state.announcement_pending': 60_000,
  'state.not_announced': 20_000,
  'state.route_not_exported': 20_000,
  'state.session_down': 10_000,
  'state.bfd_down': 5_000,
  'state.sync_unheard': PEER_DELAY_MS,
  'state.no_share': PEER_DELAY_MS,
  'state.withdrawn': PEER_DELAY_MS,
  'state.tables_differ': PEER_DELAY_MS,
};
/** Limits every wait but that for a script's first result, because the interval of a check may be as long as a day. */
const MAX_SETTLE_MS = 60_000;

/**
 * Returns a function that gives the time for which a finding may be temporary.
 * @param awaitsRecovery - whether a failed check may be about to pass again
 */
export function createSettleTimes(config: Config, awaitsRecovery: boolean): (finding: Finding) => number {
  const electionMs = 4 * findMax(config.instances.map(({ advertIntervalMs }) => advertIntervalMs)) + PEER_DELAY_MS;
  const variants = new Set(config.directors.map(({ name }) => selectDirectorConfig(config, name)));
  const checkMs = findMax([...variants].flatMap(listCheckDelays)) + REPORT_DELAY_MS;
  const byCode: Readonly<Partial<Record<string, number>>> = {
    ...FIXED_DELAYS_MS,
    'state.check_pending': checkMs,
    'state.tracker_pending': checkMs,
    'state.tracker_down': checkMs + electionMs,
    'state.vip_pending': electionMs,
    'state.no_healthy_realserver': awaitsRecovery ? checkMs : REPORT_DELAY_MS,
    'state.table_not_programmed': REPORT_DELAY_MS,
    'state.fault': REPORT_DELAY_MS,
    'state.peer_not_heard': PEER_DELAY_MS,
  } satisfies Partial<Record<FindingCode, number>>;
  const scriptMs = findMax([...variants].flatMap(({ scripts }) => scripts.map(({ timeoutMs }) => timeoutMs)));
  return ({ code, severity }) => {
    const settleMs = Math.min(byCode[code] ?? (severity === 'failure' ? electionMs : 0), MAX_SETTLE_MS);
    return code === 'state.tracker_pending' ? Math.max(settleMs, scriptMs + REPORT_DELAY_MS) : settleMs;
  };
}

/** Lists the time that each check and tracked script needs to change its verdict in either direction. */
function listCheckDelays({ services, scripts }: Config): number[] {
  const timings = services.flatMap(({ realservers }) => realservers.flatMap(({ checks }) => checks));
  return [
    ...timings.map(({ timing: { intervalMs, timeoutMs, rise, retries, retryDelayMs } }) =>
      Math.max(rise * intervalMs + timeoutMs, (1 + retries) * timeoutMs + retries * retryDelayMs),
    ),
    ...scripts.map(({ intervalMs, timeoutMs, rise, fall }) => Math.max(rise, fall) * intervalMs + timeoutMs),
  ];
}

function findMax(values: readonly number[]): number {
  return values.reduce((most, value) => Math.max(most, value), 0);
}

/** `lvs-agent ctl drain`: builds the request and waits until the realserver has no connections on this director. */
import { parseDuration } from '../../model/config/duration.ts';
import { countConnections, findActiveDrain } from '../../model/status/drain.ts';
import type { StateWatch } from './ctl-wait-for-outcome.ts';

export interface DrainArguments {
  readonly service?: string[];
  readonly reason?: string;
  readonly for?: string;
  readonly force?: boolean;
  readonly wait?: boolean;
  readonly timeout?: string;
}

const DEFAULT_TIMEOUT = '10m';
const POLL_INTERVAL_MS = 1_000;

export interface DrainRequest {
  readonly body: object;
  readonly watch: StateWatch | undefined;
}

/** Builds the API request for `lvs-agent ctl drain`. Returns undefined if the arguments are invalid. */
export function buildDrainRequest(
  names: readonly string[],
  { service, reason, for: period, force = false, wait = false, timeout }: DrainArguments,
  owner: string,
): DrainRequest | undefined {
  const [forMs, waitMs] = [period, timeout ?? DEFAULT_TIMEOUT].map((text) =>
    text === undefined ? 0 : parseDuration(text),
  );
  if (names.length === 0 || forMs === undefined || waitMs === undefined) return undefined;
  const until = period === undefined ? null : Date.now() + forMs;
  const body = { realservers: names, services: service ?? null, owner, reason: reason ?? null, until, guard: !force };
  return { body, watch: wait || timeout !== undefined ? watchDrain(names, service, waitMs) : undefined };
}

/**
 * Returns the polling rules for waiting until the drained realservers have no connections. The command also reports
 * IPVS persistence templates, but does not wait for them to expire.
 */
function watchDrain(
  names: readonly string[],
  requestedServices: readonly string[] | undefined,
  waitMs: number,
): StateWatch {
  return {
    pollMs: POLL_INTERVAL_MS,
    evaluate: (state, elapsedMs) => {
      const services = requestedServices ?? [...new Set(state.ipvs.services.flatMap(({ name }) => name ?? []))];
      const remaining = names.map((realserver) => ({ realserver, ...countConnections(state, realserver, services) }));
      const isEmpty = remaining.every(({ weight, active, inactive }) => weight + active + inactive === 0);
      const isDrained = names.every((name) =>
        services.some((service) => findActiveDrain(state, name, service) !== undefined),
      );
      if (!isEmpty && isDrained && elapsedMs < waitMs) return null;
      const status = isEmpty && isDrained ? 200 : 409;
      return { status, text: `${JSON.stringify({ empty: isEmpty, drained: isDrained, realservers: remaining })}\n` };
    },
  };
}

/**
 * Converts a health check as written in the topology to a CheckConfig. Missing timing options are taken from
 * `check_defaults`.
 */
import { resolveCheckKind } from '../check-kinds.ts';
import type { CheckConfig, CheckTarget, CheckTiming } from '../health-check.ts';
import type { RawCheck } from '../schema/health-check.ts';
import type { RawTopology } from '../schema/topology.ts';

type Defaults = RawTopology['check_defaults'];

export function resolveCheck(raw: RawCheck, defaults: Defaults): CheckConfig {
  return { ...resolveCheckKind(raw), timing: resolveTiming(raw, defaults), target: resolveTarget(raw) };
}

function resolveTiming(raw: RawCheck, defaults: Defaults): CheckTiming {
  const intervalMs = raw.interval ?? defaults.interval;
  return {
    intervalMs,
    timeoutMs: raw.timeout ?? defaults.timeout,
    retries: raw.retries ?? defaults.retries,
    retryDelayMs: raw.retry_delay ?? defaults.retry_delay,
    rise: raw.rise ?? defaults.rise,
    ...(!(raw.flap_damping ?? defaults.flap_damping) && { flapDamping: false }),
    warmupMs: raw.warmup ?? defaults.warmup ?? intervalMs,
  };
}

function resolveTarget(raw: RawCheck): CheckTarget {
  const argument = raw.kind === 'tcp' && raw.tcp !== true ? raw.tcp : undefined;
  return {
    address: raw.connect?.address ?? null,
    port: argument ?? raw.port ?? raw.connect?.port ?? null,
    from: raw.from === undefined ? null : { address: raw.from.address ?? null, port: raw.from.port },
    mark: raw.mark ?? null,
    via: raw.via,
  };
}

/** Decides from one director's checks whether a realserver may return to service after maintenance. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DrainTarget } from '../drain/drain-plan.ts';

/**
 * Returns null if all health checks of the realserver have passed since its maintenance ended. Otherwise returns the
 * reason why it does not count as healthy yet. A check that stayed up during the maintenance may show an old result.
 * Such a check counts only after one more interval and timeout have elapsed.
 * @param backAtMs - when the maintenance ended, by this director's clock
 */
export function findHealthProblem(
  config: Config,
  state: AgentState,
  { realserver, services }: DrainTarget,
  backAtMs: number,
): string | null {
  const checked = config.services.filter(({ name }) => services.includes(name) && !state.waiting?.includes(name));
  for (const service of checked) {
    const why = findServiceHealthProblem(service, state, realserver, backAtMs);
    if (why !== null) return why;
  }
  return null;
}

function findServiceHealthProblem(
  service: ServiceConfig,
  state: AgentState,
  realserver: string,
  backAtMs: number,
): string | null {
  const checks = service.realservers
    .filter(({ name }) => name === realserver)
    .flatMap((destination) => destination.checks);
  const probeMs = Math.max(0, ...checks.map(({ timing }) => timing.intervalMs + timing.timeoutMs));
  const found = state.checks.filter((check) => check.service === service.name && check.realserver === realserver);
  if (found.length < checks.length) return `${state.director} has not started checking it yet`;
  const bad = found.find(({ verdict, lastError }) => verdict !== 'up' || lastError !== null);
  if (bad !== undefined) {
    const how = bad.lastError === null ? `is ${bad.verdict}` : `is failing (${bad.lastError})`;
    return `check ${bad.check} ${how} on ${state.director}`;
  }
  const isStale = state.at < backAtMs + probeMs && found.some(({ since }) => since < backAtMs);
  return isStale ? `${state.director} has no new check result yet` : null;
}

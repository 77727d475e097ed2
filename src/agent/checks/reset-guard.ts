/**
 * Decides whether the reset or the removal of a destination must wait. Nothing brings its connections back, so the cause
 * must be certain. Until then it has weight 0.
 */
import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import type { Config } from '../../model/config/config.ts';
import { findPreviousService } from '../../model/config/find-service.ts';
import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../model/destination-label.ts';
import { memoize } from '../../model/memoize.ts';
import { computeFailOpenRules, mayStartFailOpen } from './health/fail-open.ts';
import { splitRoleProbes } from './health/probes-from-config.ts';
import type { Prober } from './prober.ts';
import type { ServicePolicies } from './service-health-evaluator.ts';

const describeCauses = ({ checks, standby }: DestinationConfig): string => toCanonicalJson([checks, standby === true]);
const groupByAddress = memoize(({ realservers }: ServiceConfig) => Map.groupBy(realservers, ({ address }) => address));
const getFailOpenRules = memoize(computeFailOpenRules);

export class ResetGuard {
  /** The configuration to which a running trial may return. */
  confirmed: Config | undefined;
  readonly #prober: Prober;
  readonly #policies: ServicePolicies;

  constructor(prober: Prober, policies: ServicePolicies) {
    this.#prober = prober;
    this.#policies = policies;
  }

  defers(service: ServiceConfig, destination: DestinationConfig, nowMs: number): boolean {
    return this.isOnTrial(service, destination) || this.#awaitsOthers(service, destination, nowMs);
  }

  /** Probes the other realservers of a service now, so that a reset does not wait for their interval. */
  hurry({ name, onFail, failOpenShare }: ServiceConfig): void {
    if (onFail.action !== 'quiesce' && failOpenShare < 1)
      this.#prober.runEarly(splitRoleProbes(this.#prober.plan, this.#policies.listProbeKeys(name)).ordinary);
  }

  isOnTrial(service: ServiceConfig, destination: DestinationConfig): boolean {
    if (this.confirmed === undefined) return false;
    const previous = findPreviousService(this.confirmed, service);
    if (previous === undefined) return true;
    // A new realserver that fails has no connections to protect.
    const earlier = previous === service ? undefined : groupByAddress(previous).get(destination.address);
    return earlier?.every((own) => describeCauses(own) !== describeCauses(destination)) === true;
  }

  /** Whether fail-open may still return the destination to service. */
  #awaitsOthers(service: ServiceConfig, destination: DestinationConfig, nowMs: number): boolean {
    const state = this.#policies.getHealth(service.name)?.failOpen;
    const failedAtMs = state?.failedAtMs.get(getDestinationLabel(service, destination));
    if (state === undefined || failedAtMs === undefined) return false;
    const hasPassed = (label: string): boolean =>
      splitRoleProbes(this.#prober.plan, this.#policies.getProbeKeys(service.name, label)).ordinary.every((key) => {
        const { lastError, ranMs = Number.NEGATIVE_INFINITY } = this.#prober.getState(key) ?? {};
        return lastError === null && ranMs >= failedAtMs;
      });
    return mayStartFailOpen(state, getFailOpenRules(service), { failedAtMs, hasPassed }, nowMs);
  }
}

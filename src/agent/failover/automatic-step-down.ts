/**
 * Hands over the MASTER role when most checks of a service fail on this director but pass on a peer. This director
 * keeps its last working realservers in service (fail-open). This director does not become MASTER again while the
 * condition lasts.
 *
 * A director steps down only if it is MASTER and a peer reports that the checks pass on that peer. Two directors
 * therefore never step down together. If no peer takes over, this director stays MASTER. Step-downs are rate-limited,
 * so that two unhealthy directors do not keep passing the role to each other.
 */

import { findOtherGroupMembers } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { Reachability } from '../checks/health/realserver-reachability.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Clock } from '../kernel/clock.ts';
import {
  type HealthierPeerQuery,
  type InstanceServices,
  listDegradedVips,
  mapInstanceServices,
} from '../peer-sync/healthier-peer.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport, ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';

/** Minimum time between two automatic step-downs of the same instance. */
const MIN_STEP_DOWN_INTERVAL_MS = 300_000;

/** An instance for which this director leaves the MASTER role to a healthier peer. */
export interface Deferral {
  readonly instance: string;
  /** Why this director does not take the MASTER role. The text completes the sentence "waits for …". */
  readonly reason: string;
  /** When this director started to leave the role to the peer, in epoch ms. */
  readonly since: number;
}

export interface AutomaticStepDownOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly stored: () => StoredConfig | null;
  readonly getReachability: () => ReadonlyMap<string, Reachability>;
  readonly findHealthierPeer: (query: HealthierPeerQuery) => string | null;
  readonly reports: () => readonly InstanceReport[];
  /** Called when {@link AutomaticStepDown.degradedVips} changes, so that the peers can be updated. */
  readonly onReachabilityChange: () => void;
  readonly send: (message: ToVrrp) => boolean;
}

export class AutomaticStepDown {
  readonly #options: AutomaticStepDownOptions;
  readonly #steppedDownMs = new Map<string, number>();
  #servicesCache: { readonly config: StoredConfig['config']; readonly services: InstanceServices } | null = null;
  #deferrals: ReadonlyMap<string, Deferral> = new Map();
  /**
   * Caches `degradedVips`: the instances that have a service with too few healthy realservers. Null until health is
   * first evaluated. While it is null, every service counts as unhealthy.
   */
  #degradedVips: readonly string[] | null = null;

  constructor(options: AutomaticStepDownOptions) {
    this.#options = options;
  }

  /**
   * The instances that have a degraded service, each identified by its first VIP. A service is degraded if, on this
   * director, it lacks quorum, is in fail-open, or has less than half of its undrained realservers up.
   */
  get degradedVips(): readonly string[] {
    const { config } = this.#options.stored() ?? {};
    return (
      this.#degradedVips ??
      (config === undefined ? [] : listDegradedVips(config.instances, this.#getInstanceServices(config), () => false))
    );
  }

  get deferrals(): readonly Deferral[] {
    return [...this.#deferrals.values()];
  }

  /**
   * Decides for each instance whether to leave the MASTER role to a healthier peer, and steps down if so. Call this
   * after the service policies have been evaluated.
   */
  evaluate(): void {
    const { stored, getReachability, onReachabilityChange } = this.#options;
    const current = stored();
    if (current === null) return;
    const reachability = getReachability();
    const { config } = current;
    const degradedVips = listDegradedVips(
      config.instances,
      this.#getInstanceServices(config),
      (service) => reachability.get(service) === 'well',
    );
    const hasChanged = JSON.stringify(degradedVips) !== JSON.stringify(this.#degradedVips);
    this.#degradedVips = degradedVips;
    const deferrals = this.#getLocalInstances(current).flatMap(
      (instance) => this.#getDeferral(instance, current, reachability) ?? [],
    );
    this.#deferrals = new Map(deferrals.map((deferral) => [deferral.instance, deferral]));
    if (hasChanged) onReachabilityChange();
    for (const deferral of deferrals) this.#stepDown(deferral);
  }

  /**
   * Returns the services of each instance. The result is cached per configuration, because it is needed every second
   * and there can be a thousand services.
   */
  #getInstanceServices(config: StoredConfig['config']): InstanceServices {
    if (this.#servicesCache?.config !== config) this.#servicesCache = { config, services: mapInstanceServices(config) };
    return this.#servicesCache.services;
  }

  #getLocalInstances({ config, self }: StoredConfig): readonly InstanceConfig[] {
    return config.instances.filter(({ speakers }) => speakers.some(({ director }) => director === self));
  }

  #getDeferral(
    instance: InstanceConfig,
    stored: StoredConfig,
    reachability: ReadonlyMap<string, Reachability>,
  ): Deferral | null {
    const { name } = instance;
    const before = this.#deferrals.get(name);
    const failing = (this.#getInstanceServices(stored.config).get(name) ?? []).filter(
      (service) => reachability.get(service) === 'failing',
    );
    const healthierPeer =
      failing.length === 0 ? null : this.#options.findHealthierPeer(buildPeerQuery(instance, stored));
    if (healthierPeer === null) {
      if (before !== undefined)
        this.#log('notice', 'vrrp.deferral_ended', name, `${name}: this director no longer avoids the MASTER role`);
      return null;
    }
    const cause = `most checks of service ${failing.join(' and ')} fail here but pass on ${healthierPeer}`;
    if (before === undefined)
      this.#log(
        'warning',
        'vrrp.deferral_started',
        name,
        `${name}: leaving the MASTER role to ${healthierPeer}: ${cause}`,
      );
    const since = before?.since ?? this.#options.clock.wall();
    return {
      instance: name,
      reason: `the checks of service ${failing.join(' and ')} to pass here as they do on ${healthierPeer}`,
      since,
    };
  }

  #stepDown({ instance }: Deferral): void {
    const { clock, reports, send } = this.#options;
    const nowMs = clock.now();
    const isMaster = reports().find(({ name }) => name === instance)?.state === 'MASTER';
    if (
      !isMaster ||
      nowMs - (this.#steppedDownMs.get(instance) ?? Number.NEGATIVE_INFINITY) < MIN_STEP_DOWN_INTERVAL_MS
    )
      return;
    if (!send({ type: 'yield', instance })) return;
    this.#steppedDownMs.set(instance, nowMs);
    this.#log(
      'warning',
      'vrrp.auto_failover_started',
      instance,
      `${instance}: starting an automatic failover because checks fail here but pass on another director`,
    );
  }

  #log(level: 'warning' | 'notice', code: EventCode, instance: string, message: string): void {
    this.#options.journal.log(level, code, message, { instance });
  }
}

/**
 * Builds the criteria for finding another director that is healthy enough to take over an instance. That director must
 * also be able to take over all other instances in the same sync group.
 */
function buildPeerQuery(
  instance: InstanceConfig,
  { config, generation, hash, self }: StoredConfig,
): HealthierPeerQuery {
  const all = [instance, ...findOtherGroupMembers(config, instance)];
  const others = instance.speakers.map(({ director }) => director).filter((director) => director !== self);
  const participates = (name: string): boolean =>
    all.every(({ speakers }) => speakers.some(({ director }) => director === name));
  return {
    addresses: all.flatMap(({ vips }) => vips.slice(0, 1).map(({ address }) => address)),
    directors: new Set(others.filter(participates)),
    generation,
    hash,
  };
}

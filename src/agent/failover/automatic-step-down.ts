/**
 * Hands over the MASTER role when most checks of a service fail on this director but pass on a peer. This director
 * keeps its last working realservers in service (fail-open). This director does not become MASTER again while the
 * condition lasts.
 *
 * A director steps down only if it is MASTER and a peer reports that the checks pass on that peer. Two directors
 * therefore never step down together. If no peer takes over, this director stays MASTER. A director that cannot program
 * its IPVS table steps down in the same way. step-down-damping.ts keeps the role from moving back and forth.
 */

import { findOtherGroupMembers } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import { computeFailOpenRules } from '../checks/health/fail-open.ts';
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
import { StepDownDamping } from './step-down-damping.ts';

/**
 * How long errors in the IPVS table must last before they cause a step-down. A configuration that the kernel rejects is
 * rolled back within this time.
 */
const TABLE_FAILURE_MS = 10_000;
/**
 * Added to the time that health checks need to recover, because both directors evaluate and report their health only
 * once a second.
 */
const RECOVERY_MARGIN_MS = 3_000;

/** A reason to leave the MASTER role to a peer, with its text for each message. */
interface Failure {
  /** Completes "leaving the MASTER role to …:". */
  readonly description: string;
  /** Completes "waits for …". */
  readonly reason: string;
  /** Completes "automatic failover:". */
  readonly cause: string;
}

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
  /** Returns true if the last attempt to program the IPVS table has failed. */
  readonly hasTableErrors?: () => boolean;
  readonly findHealthierPeer: (query: HealthierPeerQuery) => string | null;
  readonly reports: () => readonly InstanceReport[];
  /** Called when {@link AutomaticStepDown.degradedVips} changes, so that the peers can be updated. */
  readonly onReachabilityChange: () => void;
  readonly send: (message: ToVrrp) => boolean;
}

export class AutomaticStepDown {
  readonly #options: AutomaticStepDownOptions;
  readonly #damping = new StepDownDamping();
  /** When each instance was last degraded both here and on all peers, keyed by its first VIP. */
  readonly #degradedEverywhereMs = new Map<string, number>();
  #tableErrorsSinceMs: number | null = null;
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
   * director, it lacks quorum, is in fail-open, or has less than half of its undrained realservers up. An instance
   * is also listed while the IPVS table has errors, and while this director rests after a step-down, so that no peer
   * hands over to this director automatically.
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
    const { clock, stored, getReachability, hasTableErrors, onReachabilityChange } = this.#options;
    const current = stored();
    if (current === null) return;
    const reachability = getReachability();
    const { config } = current;
    this.#tableErrorsSinceMs = hasTableErrors?.() ? (this.#tableErrorsSinceMs ?? clock.now()) : null;
    const unhealthyVips = listDegradedVips(
      config.instances,
      this.#getInstanceServices(config),
      (service) => this.#tableErrorsSinceMs === null && reachability.get(service) === 'well',
    );
    const instances = this.#getLocalInstances(current);
    const backupVips = instances.filter((instance) => !this.#isMaster(instance)).map(getFirstVip);
    for (const vip of backupVips) this.#damping.recordMoved(vip);
    const restingVips = backupVips.filter((vip) => this.#damping.isResting(vip, clock.now()));
    const degradedVips = [...new Set([...unhealthyVips, ...restingVips])];
    const hasChanged = JSON.stringify(degradedVips) !== JSON.stringify(this.#degradedVips);
    this.#degradedVips = degradedVips;
    const deferrals = instances.flatMap((instance) => {
      const peer = unhealthyVips.includes(getFirstVip(instance)) ? this.#findSuccessor(instance, current) : null;
      return this.#defer(instance, peer, current, reachability) ?? [];
    });
    this.#deferrals = new Map(deferrals.map((deferral) => [deferral.instance, deferral]));
    if (hasChanged) onReachabilityChange();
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

  #isMaster({ name }: InstanceConfig): boolean {
    return this.#options.reports().some((report) => report.name === name && report.state === 'MASTER');
  }

  /**
   * Returns a healthier peer for an instance that is degraded here, or null. After a failure on all directors, their
   * checks recover at different times. A peer that recovers first counts only when the local checks have had their
   * time to recover too.
   */
  #findSuccessor(instance: InstanceConfig, stored: StoredConfig): string | null {
    const [vip, nowMs] = [getFirstVip(instance), this.#options.clock.now()];
    const peer = this.#options.findHealthierPeer(buildPeerQuery(instance, stored));
    if (peer === null) this.#degradedEverywhereMs.set(vip, nowMs);
    const everywhereMs = this.#degradedEverywhereMs.get(vip);
    if (peer === null || everywhereMs === undefined) return peer;
    const names = new Set(this.#getInstanceServices(stored.config).get(instance.name));
    const services = stored.config.services.filter(({ name }) => names.has(name));
    const recoveryMs = Math.max(0, ...services.map((service) => computeFailOpenRules(service).settleMs));
    return nowMs - everywhereMs >= recoveryMs + RECOVERY_MARGIN_MS ? peer : null;
  }

  /** Leaves the MASTER role to `peer` if the instance is failing here. Logs when that begins and ends. */
  #defer(
    instance: InstanceConfig,
    peer: string | null,
    stored: StoredConfig,
    reachability: ReadonlyMap<string, Reachability>,
  ): Deferral | null {
    const { name } = instance;
    const before = this.#deferrals.get(name);
    const failure = peer === null ? null : this.#findFailure(instance, peer, stored, reachability);
    if (failure === null) {
      if (before !== undefined)
        this.#log('notice', 'vrrp.deferral_ended', name, `${name}: this director no longer avoids the MASTER role`);
      return null;
    }
    if (before === undefined) {
      const message = `${name}: leaving the MASTER role to ${peer}: ${failure.description}`;
      this.#log('warning', 'vrrp.deferral_started', name, message);
    }
    this.#stepDown(instance, `automatic failover: ${failure.cause}`);
    return { instance: name, reason: failure.reason, since: before?.since ?? this.#options.clock.wall() };
  }

  #findFailure(
    { name }: InstanceConfig,
    peer: string,
    { config, self }: StoredConfig,
    reachability: ReadonlyMap<string, Reachability>,
  ): Failure | null {
    if (this.#tableErrorsSinceMs !== null && this.#options.clock.now() - this.#tableErrorsSinceMs >= TABLE_FAILURE_MS)
      return {
        description: 'the IPVS table cannot be programmed here',
        reason: `the IPVS table to be programmed here as it is on ${peer}`,
        cause: `the IPVS table could not be programmed on ${self}`,
      };
    const services = this.#getInstanceServices(config).get(name) ?? [];
    const failing = services.filter((service) => reachability.get(service) === 'failing').join(' and ');
    if (failing === '') return null;
    return {
      description: `most checks of service ${failing} fail here but pass on ${peer}`,
      reason: `the checks of service ${failing} to pass here as they do on ${peer}`,
      cause: `checks failed on ${self} and passed on ${peer}`,
    };
  }

  #stepDown(instance: InstanceConfig, cause: string): void {
    const { clock, send } = this.#options;
    const { name } = instance;
    const vip = getFirstVip(instance);
    if (!this.#isMaster(instance) || this.#damping.isResting(vip, clock.now())) return;
    if (!send({ type: 'yield', instance: name, cause })) return;
    this.#damping.recordStepDown(vip, clock.now());
    this.#log('warning', 'vrrp.auto_failover_started', name, `${name}: starting an ${cause}`);
  }

  #log(level: 'warning' | 'notice', code: EventCode, instance: string, message: string): void {
    this.#options.journal.log(level, code, message, { instance });
  }
}

function getFirstVip(instance: InstanceConfig): string {
  return listInstanceIds(instance)[0] ?? '';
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
    addresses: all.map(getFirstVip),
    directors: new Set(others.filter(participates)),
    generation,
    hash,
  };
}

/**
 * Manages drains and manual weights: validates them against the configuration, stores, logs and applies them, and
 * removes them when they expire.
 */

import { findDrainObjections, withOverriddenWeights } from '../../model/config/drain-policy.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import { findActiveDrain, findServingRealservers } from '../../model/status/drain.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { ShareState } from '../../model/status/shares.ts';
import { getShiftedGroup, toShiftName } from '../../model/table/shares.ts';
import { isSameOverrideTarget, type Override, type OverrideTarget } from '../../model/table/weight-override.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { consumeReplacedConfig } from '../config/replaced-config.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { describeOverride, nameOverride, reportShares } from './override-report.ts';
import type { OverrideStore } from './override-store.ts';
import type { OverrideSet } from './weight-override-set.ts';

export interface OverrideManagerOptions extends Runtime {
  readonly store: OverrideStore;
  readonly view: { readonly stored: StoredConfig | null };
  /**
   * Updates the kernel's IPVS table to match the configuration and the overrides, and resolves when the update is done.
   */
  readonly apply: (cause: string) => Promise<void>;
  /** True if a peer may have an override that this director has not received. */
  readonly isAnyPeerOutOfSync: () => boolean;
  /** Called when the overrides change, so that they can be sent to the peers. */
  readonly onChange: () => void;
}

export class OverrideManager {
  readonly #options: OverrideManagerOptions;

  constructor(options: OverrideManagerOptions) {
    this.#options = options;
  }

  /** The drains and weights of realservers, without the shifts of shares. */
  get all(): readonly Override[] {
    return this.#options.store.all.filter((override) => getShiftedGroup(override) === undefined);
  }

  get shares(): ShareState[] {
    const { view, store, clock } = this.#options;
    return reportShares(view.stored?.config.services ?? [], store.all, clock.wall());
  }

  /** Why the last change is only in memory, or null if it is on disk. */
  get writeProblem(): string | null {
    return this.#options.store.writeProblem;
  }

  /** Gives the stored overrides the names of the configuration that the agent starts with. */
  start(stored: StoredConfig | null, configFolder: string): void {
    const { store } = this.#options;
    consumeReplacedConfig(this.#options, configFolder, (replaced) => store.adoptNames(replaced));
    if (stored !== null) store.configure(stored);
  }

  /** Returns the reasons why the drain would be unsafe on this director, one message each. */
  findDrainObjections(realservers: readonly string[], services: readonly string[] | null, state: AgentState): string[] {
    const affected = (this.#options.view.stored?.config.services ?? []).filter(
      ({ name }) => services?.includes(name) ?? true,
    );
    const getNewlyDrained = ({ name }: { readonly name: string }): Set<string> =>
      new Set(realservers.filter((realserver) => findActiveDrain(state, realserver, name) === undefined));
    return affected.flatMap((config) =>
      findDrainObjections(
        withOverriddenWeights(config, state.overrides),
        getNewlyDrained(config),
        findServingRealservers(state, config.name),
      ),
    );
  }

  /**
   * Stores and applies drains or manual weights.
   * @throws HttpError if a realserver or service is not in the configuration
   */
  async add(overrides: readonly Override[]): Promise<void> {
    for (const { realserver, service } of overrides) this.#assertConfigured(realserver, service);
    await this.#set(overrides, 'an operator set a drain or a weight');
  }

  /**
   * Replaces the shares of a service in one step. null returns to those of the topology.
   * @throws HttpError unless the shares are those of the service's groups, and add up to 100
   */
  async shift(
    service: string,
    shares: Readonly<Record<string, number>> | null,
    origin: Pick<Override, 'owner' | 'reason' | 'since' | 'until'>,
  ): Promise<void> {
    const { view, store } = this.#options;
    const groups = Object.keys(view.stored?.config.services.find(({ name }) => name === service)?.shares ?? {});
    if (groups.length === 0)
      throw new HttpError('unknown_service', `the active configuration has no service ${service} with shares`);
    if (shares === null) {
      const stored = store.all.flatMap((own) => (own.service === service && getShiftedGroup(own)) || []);
      await this.remove([...new Set([...groups, ...stored])].map(toShiftName), [service]);
      return;
    }
    const total = Object.values(shares).reduce((sum, percent) => sum + percent, 0);
    if (total !== 100 || Object.keys(shares).sort().join() !== groups.toSorted().join())
      throw new HttpError(
        'unknown_realserver',
        `service ${service} needs shares for ${groups.join(', ')} that add up to 100`,
      );
    const added = Object.entries(shares).map(([group, weight]) => ({
      realserver: toShiftName(group),
      service,
      weight,
      ...origin,
    }));
    await this.#set(added, 'an operator shifted the shares');
  }

  async #set(overrides: readonly Override[], cause: string): Promise<void> {
    this.#options.store.add(overrides);
    this.#options.onChange();
    for (const override of overrides) this.#log('override.set', override, describeOverride(override));
    await this.#options.apply(cause);
  }

  /**
   * Removes the overrides of the given realservers in the given services.
   * @returns the number of overrides removed
   */
  async remove(realservers: readonly string[], services: readonly (string | null)[] | null): Promise<number> {
    const { store, isAnyPeerOutOfSync } = this.#options;
    const removed = store.remove(
      realservers,
      services,
      isAnyPeerOutOfSync() ? this.#listTargets(realservers, services) : [],
    );
    this.#options.onChange();
    this.#logEnded('override.removed', removed, 'was removed');
    await this.#options.apply('an operator removed a drain or a weight');
    return removed.length;
  }

  /** Merges the overrides received from a peer, which use the names of the configuration `configHash`. */
  mergeFromPeer(remote: OverrideSet, from: string, configHash: string): void {
    const { store, onChange, apply } = this.#options;
    const { added, removed, hasChanged } = store.merge(remote, configHash);
    for (const override of added)
      this.#log('override.set', override, `${describeOverride(override)}, synced from ${from}`);
    const ended = removed.filter((override) => !added.some((other) => isSameOverrideTarget(override, other)));
    this.#logEnded('override.removed', ended, `was removed, synced from ${from}`);
    if (hasChanged) onChange();
    if (added.length > 0 || removed.length > 0) void apply(`overrides were synced from ${from}`);
  }

  /**
   * Removes expired overrides from the store. The IPVS table needs no update, because expired overrides are already
   * ignored when it is computed.
   */
  expire(): void {
    this.#logEnded('override.expired', this.#options.store.expire(this.#options.clock.wall()), 'has expired');
  }

  #logEnded(code: EventCode, removed: readonly Override[], outcome: string): void {
    for (const own of removed) this.#log(code, own, `${nameOverride(own)} set by ${own.owner} ${outcome}`);
  }

  #log(code: EventCode, override: Override, message: string): void {
    this.#options.journal.log('notice', code, message, {
      realserver: getShiftedGroup(override) ?? override.realserver,
    });
  }

  /**
   * Lists the realserver and service pairs that could have a drain or manual weight. If `services` is null, each
   * realserver is paired with each of its services, and also with null, which means all services.
   */
  #listTargets(realservers: readonly string[], services: readonly (string | null)[] | null): OverrideTarget[] {
    const getServiceNames = (realserver: string): string[] =>
      (this.#options.view.stored?.config.services ?? [])
        .filter((service) => service.realservers.some(({ name }) => name === realserver))
        .map(({ name }) => name);
    return realservers.flatMap((realserver) =>
      (services ?? [null, ...getServiceNames(realserver)]).map((service) => ({ realserver, service })),
    );
  }

  #assertConfigured(realserver: string, service: string | null): void {
    const services = this.#options.view.stored?.config.services ?? [];
    if (service !== null && !services.some(({ name }) => name === service)) {
      throw new HttpError('unknown_service', `the active configuration has no service named ${service}`);
    }
    const isMember = services.some(
      ({ name, realservers }) =>
        (service === null || name === service) && realservers.some((config) => config.name === realserver),
    );
    if (isMember) return;
    throw new HttpError(
      'unknown_realserver',
      `${realserver} is not a realserver of ${service === null ? 'any service' : `service ${service}`}`,
    );
  }
}

/**
 * Manages drains and weight overrides: validates them against the configuration, stores, logs and applies them, and
 * removes them when they expire.
 */

import { findDrainObjections, withOverriddenWeights } from '../../model/config/drain-policy.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import { findActiveDrain, findServingRealservers } from '../../model/status/drain.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { consumeReplacedConfig } from '../config/replaced-config.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { OverrideStore } from './override-store.ts';
import { isSameOverrideTarget, type Override, type OverrideTarget } from './weight-override.ts';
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

  get all(): readonly Override[] {
    return this.#options.store.all;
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
   * Stores and applies drains or weight overrides.
   * @throws HttpError if a realserver or service is not in the configuration
   */
  async add(overrides: readonly Override[]): Promise<void> {
    for (const { realserver, service } of overrides) this.#assertConfigured(realserver, service);
    this.#options.store.add(overrides);
    this.#options.onChange();
    for (const override of overrides) this.#log('override.set', override.realserver, describeOverride(override));
    await this.#options.apply('an operator set a drain or a weight');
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
      this.#log('override.set', override.realserver, `${describeOverride(override)}, synced from ${from}`);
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
    for (const override of removed) {
      const { realserver, owner, weight } = override;
      const type = weight === 0 ? 'drain' : 'weight override';
      this.#log(
        code,
        realserver,
        `the ${type} of ${realserver}${formatServiceSuffix(override)} set by ${owner} ${outcome}`,
      );
    }
  }

  #log(code: EventCode, realserver: string, message: string): void {
    this.#options.journal.log('notice', code, message, { realserver });
  }

  /**
   * Lists the realserver and service pairs that could have a drain or weight override. If `services` is null, each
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

function describeOverride(override: Override): string {
  const { realserver, owner, reason, weight, until } = override;
  const effect = weight === 0 ? 'is drained' : `has weight ${weight}`;
  const end = weight === 0 || until === null ? '' : ` for ${Math.round((until - override.since) / 1000)} s`;
  return `${realserver} ${effect}${formatServiceSuffix(override)}${end} (${owner}${reason === null ? '' : `: ${reason}`})`;
}

function formatServiceSuffix({ service }: Override): string {
  return service === null ? '' : ` in ${service}`;
}

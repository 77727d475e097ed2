/**
 * Builds the IPVS section of the agent's state. Services and realservers get their names from the topology and are
 * listed in topology order. The IPVS table is read twice a second and rarely changes, so results are cached per
 * service. For an unchanged part, the same object is returned again, so the state stream can skip that part.
 */

import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import type { DestinationState, ServiceState } from '../../../model/status/agent-state.ts';
import { areSameRates } from '../../../model/status/traffic-rates.ts';
import type { DesiredService } from '../../../model/table/desired-table.ts';
import {
  type DestinationEntry,
  destinationKey,
  type IpvsDestination,
  type ServiceEntry,
  serviceKey,
} from '../../../model/table/ipvs.ts';
import type { TableView } from '../../ipvs/table-reconciler.ts';
import { isReservedMark } from '../../table/failover-connection-relay.ts';
import { toOperatorWeight, type WeightScales } from '../../table/managed-services.ts';

/** The last reported state of a service and the inputs that it was built from. */
interface CachedService {
  readonly entry: ServiceEntry;
  readonly desired: DesiredService | undefined;
  /** The service's destinations, in the order in which the kernel lists them. */
  readonly kernelDestinations: readonly DestinationEntry[];
  /** The order in which the destinations are reported, as indexes into `kernelDestinations`. */
  readonly order: readonly number[];
  /** Realserver names, in the order of `kernelDestinations`. */
  readonly names: readonly (string | null)[];
  readonly state: ServiceState;
}

export class TableReport {
  #config: Config | null = null;
  #cache = new Map<string, CachedService>();
  #services = new Map<string, ServiceConfig>();
  #listenersByMark = new Map<number | null, NonNullable<ServiceState['listen']>>();

  /**
   * Builds the reported state of the services in the kernel's IPVS table.
   * @param desired - the desired table of the last reconciliation
   */
  build(config: Config | null, desired: readonly DesiredService[], { entries }: TableView): ServiceState[] {
    if (config !== this.#config) this.#setConfig(config);
    const desiredByKey = new Map(desired.map((service) => [serviceKey(service.service.id), service]));
    const cache = new Map<string, CachedService>();
    for (const entry of entries) {
      if (isHidden(config, entry)) continue;
      const key = serviceKey(entry.service.id);
      cache.set(key, this.#buildService(entry, desiredByKey.get(key), this.#cache.get(key)));
    }
    this.#cache = cache;
    return [...cache.values()].map(({ state }) => state);
  }

  #setConfig(config: Config | null): void {
    // Names and marks come from the configuration of a service, so only an unchanged service keeps its entry.
    const known = new Set(this.#config?.services);
    const unchanged = new Set(config?.services.flatMap((service) => (known.has(service) ? service.name : [])));
    for (const [key, { desired }] of this.#cache) if (!unchanged.has(desired?.name ?? '')) this.#cache.delete(key);
    this.#config = config;
    this.#services = new Map(config?.services.map((service) => [service.name, service]));
    const marking = config?.services.filter(({ mark, externalMark }) => mark !== null && externalMark === undefined);
    this.#listenersByMark = new Map(marking?.map(({ mark, listen }) => [mark, [...listen]]));
  }

  #buildService(
    entry: ServiceEntry,
    desired: DesiredService | undefined,
    before: CachedService | undefined,
  ): CachedService {
    if (before?.entry === entry && before.desired === desired) return before;
    const isSame = before !== undefined && hasSameLayout(before, entry, desired);
    const { order, names } = isSame ? before : this.#computeLayout(entry, desired);
    const destinations: DestinationState[] = [];
    for (const index of order) {
      const kernelEntry = entry.destinations[index];
      const previous = before?.state.destinations[destinations.length];
      if (kernelEntry !== undefined)
        destinations.push(buildDestinationState(kernelEntry, names[index] ?? null, desired, previous));
    }
    const own = getServiceFields(entry);
    const listen = this.#listenersByMark.get(own.mark);
    const fields = { name: desired?.name ?? null, ...own, ...(listen === undefined ? {} : { listen }) };
    const state = reuseIfUnchanged(before?.state, fields, destinations) ?? { ...fields, destinations };
    return { entry, desired, kernelDestinations: entry.destinations, order, names, state };
  }

  /**
   * Computes the names of a service's destinations and the order in which to report them. The kernel lists the newest
   * destination first, but the report uses topology order. Destinations that are not in the topology come last.
   */
  #computeLayout(
    { destinations }: ServiceEntry,
    desired: DesiredService | undefined,
  ): Pick<CachedService, 'order' | 'names'> {
    const service = desired && this.#services.get(desired.name);
    // Two realservers can share an address if their ports differ.
    const byAddress = service && Map.groupBy(service.realservers, ({ address }) => address);
    const findName = ({ address, port }: IpvsDestination): string => {
      const candidates = byAddress?.get(address) ?? [];
      const found = candidates.find((own) => own.port === port) ?? candidates.find((own) => !own.port) ?? candidates[0];
      return found?.name ?? SORRY_SERVER_NAME;
    };
    const positions = new Map(desired?.destinations.map((destination, index) => [destinationKey(destination), index]));
    const ranks = destinations.map(({ destination }) => positions.get(destinationKey(destination)) ?? positions.size);
    return {
      order: destinations.map((_destination, index) => index).toSorted((a, b) => (ranks[a] ?? 0) - (ranks[b] ?? 0)),
      names: destinations.map(({ destination }, index) =>
        ranks[index] === positions.size || service === undefined ? null : findName(destination),
      ),
    };
  }
}

/**
 * True for the helper IPVS services that carry health probes, or that forward existing connections to the old MASTER
 * after a failover. They use reserved firewall marks and are not shown to operators.
 */
export function isHidden(config: Config | null, { service: { id } }: Pick<ServiceEntry, 'service'>): boolean {
  return config !== null && id.kind === 'mark' && isReservedMark(config, id.mark);
}

/**
 * Lists the realserver entries that stay in the IPVS table only until their connections end. Omits the entries of the
 * agent's helper services, which are hidden from operators.
 */
export function listDrainingEntries(config: Config | null, { entries, leaving }: TableView): readonly string[] {
  if (leaving.length === 0) return leaving;
  const hidden = new Set(
    entries.filter((entry) => isHidden(config, entry)).map(({ service }) => serviceKey(service.id)),
  );
  return leaving.filter((candidate) => !hidden.has(candidate.slice(candidate.indexOf(' of ') + ' of '.length)));
}

/**
 * Whether the cached order and names of the destinations are still valid. This function runs for every realserver every
 * second, so it uses plain loops to avoid allocations.
 */
function hasSameLayout(
  before: CachedService,
  { destinations }: ServiceEntry,
  desired: DesiredService | undefined,
): boolean {
  const { kernelDestinations } = before;
  if (kernelDestinations.length !== destinations.length) return false;
  for (let index = 0; kernelDestinations !== destinations && index < kernelDestinations.length; index++)
    if (!isSameEndpoint(kernelDestinations[index]?.destination, destinations[index]?.destination)) return false;
  const [old, now] = [before.desired?.destinations ?? NO_DESTINATIONS, desired?.destinations ?? NO_DESTINATIONS];
  if (old.length !== now.length) return false;
  for (let index = 0; index < old.length; index++) if (!isSameEndpoint(old[index], now[index])) return false;
  return true;
}

const NO_DESTINATIONS: readonly IpvsDestination[] = [];

function isSameEndpoint(destination: IpvsDestination | undefined, other: IpvsDestination | undefined): boolean {
  return destination === other || (destination?.address === other?.address && destination?.port === other?.port);
}

/** Returns the previous service state (`before`) if the new values are the same. Otherwise returns undefined. */
function reuseIfUnchanged(
  before: ServiceState | undefined,
  fields: Omit<ServiceState, 'destinations'>,
  destinations: readonly DestinationState[],
): ServiceState | undefined {
  const isSame =
    before !== undefined &&
    before.destinations.length === destinations.length &&
    destinations.every((destination, index) => destination === before.destinations[index]) &&
    before.name === fields.name &&
    before.scheduler === fields.scheduler &&
    before.persistenceMs === fields.persistenceMs &&
    before.flags.join() === fields.flags.join();
  return isSame ? before : undefined;
}

function getServiceFields({ service }: ServiceEntry): Omit<ServiceState, 'name' | 'destinations'> {
  const { id, scheduler, onePacket, schedulerFallback, schedulerPort, persistence } = service;
  const flags = [
    ...(onePacket ? ['ops'] : []),
    ...(schedulerFallback ? [`${scheduler}-fallback`] : []),
    ...(schedulerPort ? [`${scheduler}-port`] : []),
  ];
  const identity =
    id.kind === 'mark'
      ? { protocol: 'fwm' as const, address: '', port: 0, mark: id.mark }
      : { protocol: id.protocol, address: id.address, port: id.port, mark: null };
  return { ...identity, scheduler, flags, persistenceMs: persistence?.timeoutMs ?? 0 };
}

function buildDestinationState(
  entry: DestinationEntry,
  name: string | null,
  scales: WeightScales | undefined,
  before: DestinationState | undefined,
): DestinationState {
  const { address, port, forward } = entry.destination;
  const weight = Math.ceil(toOperatorWeight(entry.destination, scales));
  const { connections, inPackets, outPackets, inBytes, outBytes } = entry.stats;
  const { active, inactive, persistent, rates } = entry;
  // Report the forwarding method "bypass" as "local". The kernel uses "bypass" when the dh or sh scheduler finds no
  // realserver for a packet. This value has never been seen in the IPVS table itself.
  const shown = forward === 'bypass' ? 'local' : forward;
  const isSame =
    before !== undefined &&
    before.inPackets === inPackets &&
    before.outPackets === outPackets &&
    before.connections === connections &&
    before.active === active &&
    before.inactive === inactive &&
    before.persistent === persistent &&
    before.inBytes === inBytes &&
    before.outBytes === outBytes &&
    areSameRates(before.rates, rates) &&
    before.weight === weight &&
    before.address === address &&
    before.port === port &&
    before.name === name &&
    before.forward === shown;
  if (isSame) return before;
  const counters = { active, inactive, persistent, connections, inPackets, outPackets, inBytes, outBytes };
  return { name, address, port, forward: shown, weight, ...counters, ...(rates && { rates }) };
}

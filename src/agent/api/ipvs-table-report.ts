/**
 * The kernel's table as an agent tells it: named, in the order of the topology. It is read twice a second and rarely another one,
 * so what was found out about a service is kept, and what has not changed stays the same object: the state stream looks for that.
 */

import type { Config } from '../../model/config/config.ts';
import type { DestinationState, ServiceState } from '../../model/status/agent-state.ts';
import { areSameRates } from '../../model/status/rates.ts';
import { SORRY } from '../checks/health/probe-plan.ts';
import type { DesiredService } from '../ipvs/table/desired-table.ts';
import { isReservedMark } from '../ipvs/table/relay.ts';
import type { TableView } from '../ipvs/table-reconciler.ts';
import {
  type DestinationEntry,
  destinationKey,
  type IpvsDestination,
  type ServiceEntry,
  serviceKey,
} from '../wire/ipvs.ts';

/** A service as it was told last, and what that was made of. */
interface Told {
  readonly desired: DesiredService | undefined;
  /** As the kernel lists them. */
  readonly found: readonly DestinationEntry[];
  /** Of the kernel's destinations, in the order in which they are told. */
  readonly order: readonly number[];
  /** By place in the kernel's list. */
  readonly names: readonly (string | null)[];
  readonly state: ServiceState;
}

export class TableReport {
  #config: Config | null = null;
  #told = new Map<string, Told>();
  /** By service and address. */
  #realservers = new Map<string, ReadonlyMap<string, string>>();

  /** @param desired - what the table was compared with */
  services(config: Config | null, desired: readonly DesiredService[], { entries }: TableView): ServiceState[] {
    if (config !== this.#config) this.#learn(config);
    const wanted = new Map(desired.map((one) => [serviceKey(one.service.id), one]));
    const told = new Map<string, Told>();
    for (const entry of entries) {
      if (isHidden(config, entry)) continue;
      const key = serviceKey(entry.service.id);
      told.set(key, this.#tell(entry, wanted.get(key), this.#told.get(key)));
    }
    this.#told = told;
    return [...told.values()].map(({ state }) => state);
  }

  #learn(config: Config | null): void {
    this.#config = config;
    this.#told.clear();
    this.#realservers = new Map(
      config?.services.map(({ name, realservers }) => [
        name,
        new Map(realservers.map((one) => [one.address, one.name])),
      ]),
    );
  }

  #tell(entry: ServiceEntry, desired: DesiredService | undefined, before: Told | undefined): Told {
    const isSame = before !== undefined && samePlaces(before, entry, desired);
    const { order, names } = isSame ? before : this.#layout(entry, desired);
    const destinations: DestinationState[] = [];
    for (const place of order) {
      const found = entry.destinations[place];
      const former = before?.state.destinations[destinations.length];
      if (found !== undefined) destinations.push(destinationState(found, names[place] ?? null, former));
    }
    const facts = { name: desired?.name ?? null, ...serviceFacts(entry) };
    const state = unchanged(before?.state, facts, destinations) ?? { ...facts, destinations };
    return { desired, found: entry.destinations, order, names, state };
  }

  /** The kernel tells the newest first; people expect the order of the topology, what it does not know last. */
  #layout({ destinations }: ServiceEntry, desired: DesiredService | undefined): Pick<Told, 'order' | 'names'> {
    const names = desired === undefined ? undefined : this.#realservers.get(desired.name);
    const places = new Map(desired?.destinations.map((one, index) => [destinationKey(one), index]));
    const ranks = destinations.map(({ destination }) => places.get(destinationKey(destination)) ?? places.size);
    return {
      order: destinations.map((_one, index) => index).toSorted((a, b) => (ranks[a] ?? 0) - (ranks[b] ?? 0)),
      names: destinations.map(({ destination }, index) =>
        ranks[index] === places.size || names === undefined ? null : (names.get(destination.address) ?? SORRY),
      ),
    };
  }
}

/** Our own means, by reserved marks; nothing that anybody serves. */
export function isHidden(config: Config | null, { service: { id } }: Pick<ServiceEntry, 'service'>): boolean {
  return config !== null && id.kind === 'mark' && isReservedMark(config, id.mark);
}

/** What still drains of what anybody serves. */
export function leavingIn(config: Config | null, { entries, leaving }: TableView): readonly string[] {
  if (leaving.length === 0) return leaving;
  const hidden = new Set(entries.filter((one) => isHidden(config, one)).map(({ service }) => serviceKey(service.id)));
  return leaving.filter((one) => !hidden.has(one.slice(one.indexOf(' of ') + ' of '.length)));
}

/** By loops without a list or a closure of their own: each second this is asked of every realserver. */
function samePlaces(before: Told, { destinations }: ServiceEntry, desired: DesiredService | undefined): boolean {
  const { found } = before;
  if (found.length !== destinations.length) return false;
  for (let index = 0; found !== destinations && index < found.length; index++)
    if (!isSamePlace(found[index]?.destination, destinations[index]?.destination)) return false;
  const [old, now] = [before.desired?.destinations ?? NOWHERE, desired?.destinations ?? NOWHERE];
  if (old.length !== now.length) return false;
  for (let index = 0; index < old.length; index++) if (!isSamePlace(old[index], now[index])) return false;
  return true;
}

const NOWHERE: readonly IpvsDestination[] = [];

function isSamePlace(one: IpvsDestination | undefined, other: IpvsDestination | undefined): boolean {
  return one === other || (one?.address === other?.address && one?.port === other?.port);
}

/** The same as before, or undefined. */
function unchanged(
  before: ServiceState | undefined,
  facts: Omit<ServiceState, 'destinations'>,
  destinations: readonly DestinationState[],
): ServiceState | undefined {
  const isSame =
    before !== undefined &&
    before.destinations.length === destinations.length &&
    destinations.every((one, index) => one === before.destinations[index]) &&
    before.name === facts.name &&
    before.scheduler === facts.scheduler &&
    before.persistenceMs === facts.persistenceMs &&
    before.flags.join() === facts.flags.join();
  return isSame ? before : undefined;
}

function serviceFacts({ service }: ServiceEntry): Omit<ServiceState, 'name' | 'destinations'> {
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

function destinationState(
  entry: DestinationEntry,
  name: string | null,
  before: DestinationState | undefined,
): DestinationState {
  const { address, port, forward, weight } = entry.destination;
  const { connections, inPackets, outPackets, inBytes, outBytes } = entry.stats;
  const { active, inactive, persistent, rates } = entry;
  // "bypass" is made by the kernel for dh and sh without a destination; no table dump has shown one.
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

/** Finds the weights that the configured destinations have in the kernel's IPVS table. Does no I/O. */
import type { DestinationConfig, ServiceConfig } from '../../model/config/virtual-service.ts';
import { listKernelServices, toDestinationId, toIpvsTunnel } from '../../model/table/desired-table.ts';
import {
  type DestinationId,
  destinationKey,
  type IpvsDestination,
  type ServiceEntry,
  serviceKey,
} from '../../model/table/ipvs.ts';
import { buildSorryDestinations } from '../../model/table/sorry-server.ts';

/** Why a service's table has the weights that it has (fallback-store.ts). */
export interface Fallback {
  readonly failOpen: readonly string[];
  readonly isSorryActive: boolean;
}
export type Fallbacks = Readonly<Record<string, Fallback>>;

export function identifyService(service: ServiceConfig): string {
  return listKernelServices(service).map(({ id }) => serviceKey(id))[0] ?? '';
}

export function identifyRealserver({ address, port }: DestinationConfig): string {
  return destinationKey({ address, port: port ?? 0 });
}

/** A list of weights has one item for each of the service's IPVS services that exists. It is null if that one lacks the destination. */
export class KernelWeights {
  readonly #entries: readonly ServiceEntry[];
  readonly #fallbacks: Fallbacks;
  #index: ReadonlyMap<string, ReadonlyMap<string, IpvsDestination>> | undefined;

  /** @param fallbacks - empty except at the agent's start */
  constructor(entries: readonly ServiceEntry[], fallbacks: Fallbacks = {}) {
    this.#entries = entries;
    this.#fallbacks = fallbacks;
  }

  /** An entry that a realserver shares with the active sorry server does not count as the realserver's. */
  ofRealserver(service: ServiceConfig, destination: DestinationConfig): (number | null)[] {
    const isSorryActive = service.sorry !== null && this.#fallbacks[identifyService(service)]?.isSorryActive;
    return this.#list(service, (port) => {
      const id = toDestinationId(service, destination, port);
      return isSorryActive && isSorry(service, id, port) ? undefined : id;
    });
  }

  /** Whether a realserver has its weight although its checks have failed. */
  isKeptByFailOpen(service: ServiceConfig, destination: DestinationConfig): boolean {
    const kept = this.#fallbacks[identifyService(service)]?.failOpen.includes(identifyRealserver(destination));
    return kept === true && this.ofRealserver(service, destination).some(Boolean);
  }

  /** @param hasLostQuorum - whether other evidence says so. An agent before release 0.30.0 records no fallbacks. */
  isSorryActive(service: ServiceConfig, hasLostQuorum = false): boolean {
    const isCertain = hasLostQuorum || this.#fallbacks[identifyService(service)]?.isSorryActive;
    return this.#list(service, (port) => {
      const isShared = (own: DestinationConfig) =>
        own.weight > 0 && isSorry(service, toDestinationId(service, own, port), port);
      const sorry = findSorry(service, port);
      return sorry && (isCertain || !service.realservers.some(isShared)) ? sorry : undefined;
    }).some(Boolean);
  }

  #list(service: ServiceConfig, identify: (listenerPort: number) => DestinationId | undefined): (number | null)[] {
    this.#index ??= new Map(
      this.#entries.map(({ service: { id }, destinations }) => [
        serviceKey(id),
        new Map(destinations.map(({ destination }) => [destinationKey(destination), destination])),
      ]),
    );
    return listKernelServices(service).flatMap(({ id, port }) => {
      const table = this.#index?.get(serviceKey(id));
      const destination = identify(port);
      return table === undefined ? [] : ((destination && table.get(destinationKey(destination))?.weight) ?? null);
    });
  }
}

function findSorry(service: ServiceConfig, port: number): IpvsDestination | undefined {
  return buildSorryDestinations(service, port, toIpvsTunnel(service))[0];
}

function isSorry(service: ServiceConfig, destination: DestinationId, listenerPort: number): boolean {
  const sorry = findSorry(service, listenerPort);
  return sorry !== undefined && destinationKey(sorry) === destinationKey(destination);
}

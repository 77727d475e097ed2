/**
 * Decides what a director does with the source NAT connections of another. Connection sync copies their IPVS entries,
 * but not the conntrack entries that hold the translation. The kernel keeps the client's port unless it is in use, so
 * only the mappings with another port must be copied. Does no I/O.
 */
import { type Address, getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import { findKeptSource } from '../../model/config/connection-tracking.ts';
import { getTranslatedPort } from '../../model/config/listener-checks.ts';
import { type ConnectionLine, getConnectionKey } from '../../model/ipvs-connection.ts';
import type { InputRule } from '../kernel/firewall.ts';
import type { Mapping, TrackedConnection } from '../wire/ctnetlink.ts';

export interface Inherited {
  readonly entry: ConnectionLine;
  /** The VIP that is its source, in the kernel's notation. `true` if that was an address of the old MASTER. */
  readonly source: string | true;
}

export interface MappingChanges {
  readonly remove: readonly Mapping[];
  readonly add: readonly Mapping[];
}

/**
 * Whether a new MASTER would not find this mapping by itself: it has another port than its client, or it began before
 * the service got this source.
 */
export function isException({ isOpen, clientPort, source, sourcePort }: TrackedConnection, wanted: string): boolean {
  return isOpen && (sourcePort !== clientPort || source !== wanted);
}

/** Returns the values by which the realserver knows the connection. */
function getServerKey({ protocol, destination, destinationPort, source, sourcePort }: Mapping): string {
  return `${protocol} ${destination} ${destinationPort} ${source} ${sourcePort}`;
}

/**
 * Plans the copy of a MASTER's exceptions.
 * @param isCopy - tells the own entries that stand only for one of the MASTER's, and end with it
 */
export function planCopies(
  wanted: readonly Mapping[],
  own: readonly TrackedConnection[],
  isCopy: (entry: TrackedConnection) => boolean,
): MappingChanges {
  const toKey = (mapping: Mapping): string => `${getConnectionKey(mapping)} ${getServerKey(mapping)}`;
  const [wantedKeys, ownKeys] = [new Set(wanted.map(toKey)), new Set(own.map(toKey))];
  const [clients, servers] = [new Set(wanted.map(getConnectionKey)), new Set(wanted.map(getServerKey))];
  const isObsolete = (entry: TrackedConnection): boolean =>
    clients.has(getConnectionKey(entry)) || servers.has(getServerKey(entry)) || isCopy(entry);
  return {
    remove: own.filter((entry) => !wantedKeys.has(toKey(entry)) && isObsolete(entry)),
    add: wanted.filter((mapping) => !ownKeys.has(toKey(mapping))),
  };
}

export interface TakeoverPlan extends MappingChanges {
  /** The TCP connections to reset. A UDP flow gets a new mapping at its next datagram. */
  readonly doomed: readonly Inherited[];
}

/** A port that two connections would need goes to neither, because one would get the data of the other. */
export function planTakeover(inherited: readonly Inherited[], own: readonly TrackedConnection[]): TakeoverPlan {
  const byClient = new Map(own.map((entry) => [getConnectionKey(entry), entry]));
  const byServer = new Map(own.map((entry) => [getServerKey(entry), entry]));
  const doomed: Inherited[] = [];
  const claims: { readonly connection: Inherited; readonly mapping: Mapping }[] = [];
  for (const connection of inherited) {
    const { entry, source } = connection;
    const tracked = byClient.get(getConnectionKey(entry));
    if (hasLostSource(connection, tracked)) doomed.push(connection);
    else if (source !== true && tracked === undefined)
      claims.push({ connection, mapping: { ...entry, source, sourcePort: entry.clientPort } });
  }
  const [remove, add]: [Mapping[], Mapping[]] = [[], []];
  for (const [key, rivals] of Map.groupBy(claims, ({ mapping }) => getServerKey(mapping))) {
    const holder = byServer.get(key);
    if (rivals.length > 1 || holder?.isOpen) doomed.push(...rivals.map(({ connection }) => connection));
    else {
      if (holder !== undefined) remove.push(holder);
      add.push(...rivals.map(({ mapping }) => mapping));
    }
  }
  return { remove, add, doomed: doomed.filter(({ entry }) => entry.protocol === 'tcp') };
}

function hasLostSource({ entry, source }: Inherited, tracked: TrackedConnection | undefined): boolean {
  // A client's packet creates an entry by itself. With another source than before, the realserver never answers it.
  if (source === true) return !tracked?.isReplied;
  return tracked !== undefined && tracked.source !== source && entry.isSynced === true;
}

/**
 * Lists the rules that drop what a realserver sends to these VIPs in an unknown connection. Without them, a new MASTER
 * would answer with a reset before it has restored the mapping.
 */
export function listHoldRules(config: Config, vips: ReadonlySet<Address>): InputRule[] {
  const rules = config.services.flatMap((service) => {
    const destination = findKeptSource(config, service);
    if (destination === undefined || !vips.has(destination)) return [];
    const listeners = service.listen.length > 0 ? service.listen : [{ protocol: 'tcp', port: 0 } as const];
    return service.realservers.flatMap((realserver) =>
      listeners.flatMap((listener): InputRule[] => {
        const { protocol } = listener;
        const port = getTranslatedPort(service, realserver);
        const sourcePorts = port
          ? { port }
          : { port: listener.port, ...('lastPort' in listener && { lastPort: listener.lastPort }) };
        const match = { family: getFamily(destination), source: realserver.address, destination };
        return protocol === 'sctp'
          ? []
          : [{ ...match, protocol, ...(sourcePorts.port > 0 && { sourcePorts }), isUnknown: true, verdict: 'drop' }];
      }),
    );
  });
  return [...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values()];
}

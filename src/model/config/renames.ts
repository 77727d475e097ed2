/**
 * Finds the realservers and services that have another name in another configuration. A realserver is identified by its
 * address, and a service by the addresses and ports on which it listens. Does no I/O.
 */
import type { DestinationConfig, ServiceConfig } from './virtual-service.ts';

/**
 * The endpoints of each realserver or service, by name. The text before an endpoint's first space identifies the
 * realserver or service.
 */
type EndpointsByName = Readonly<Record<string, readonly string[]>>;

export interface NameTable {
  readonly realservers: EndpointsByName;
  readonly services: EndpointsByName;
}

/**
 * The new name for each old name that has changed its meaning. null means that another realserver or service has taken
 * the name, and that its former owner no longer exists.
 */
type NewNames = ReadonlyMap<string, string | null>;

export interface Renames {
  readonly realservers: NewNames;
  readonly services: NewNames;
}

export const NO_RENAMES: Renames = { realservers: new Map(), services: new Map() };

export function buildNameTable(services: readonly ServiceConfig[]): NameTable {
  // Most destinations are the same in many services.
  const destinations: DestinationConfig[] = [];
  const last = new Map<string, DestinationConfig>();
  for (const { realservers } of services)
    for (const destination of realservers) {
      const known = last.get(destination.name);
      if (known?.address !== destination.address || known.port !== destination.port) destinations.push(destination);
      last.set(destination.name, destination);
    }
  return {
    realservers: groupEndpoints(destinations.map(({ name, address, port }) => [name, `${address} ${port ?? 0}`])),
    services: groupEndpoints(
      services.flatMap(({ name, listen, mark, externalMark }): (readonly [string, string])[] =>
        listen.length === 0
          ? [[name, `fwm/${externalMark?.family}/${mark}`] as const]
          : listen.map(({ protocol, address, port }) => [name, `${protocol}/${address}/${port}`] as const),
      ),
    ),
  };
}

export interface NamedServices {
  readonly services: readonly ServiceConfig[];
  readonly table: NameTable;
}

/** Like {@link buildNameTable}, but keeps the table of `before` if the services that are new objects change no name. */
export function updateNameTable(before: NamedServices | null, services: readonly ServiceConfig[]): NamedServices {
  const [old, next] = [new Set(before?.services), new Set(services)];
  const removed = [...old].filter((service) => !next.has(service));
  const added = services.filter((service) => !old.has(service));
  const isKept =
    before !== null && added.length < services.length && hasSameNames(buildNameTable(removed), buildNameTable(added));
  return { services, table: isKept ? before.table : buildNameTable(services) };
}

function groupEndpoints(pairs: readonly (readonly [name: string, endpoint: string])[]): EndpointsByName {
  const groups = [...Map.groupBy(pairs, ([name]) => name)];
  return Object.fromEntries(
    groups.map(([name, group]) => [name, [...new Set(group.map(([, endpoint]) => endpoint))].sort()]),
  );
}

export function hasSameNames(left: NameTable, right: NameTable): boolean {
  return hasSameEndpoints(left.realservers, right.realservers) && hasSameEndpoints(left.services, right.services);
}

function hasSameEndpoints(left: EndpointsByName, right: EndpointsByName): boolean {
  if (left === right) return true;
  const names = Object.keys(left);
  return (
    names.length === Object.keys(right).length &&
    names.every((name) => Object.hasOwn(right, name) && left[name]?.join() === right[name]?.join())
  );
}

export function findRenames(from: NameTable, to: NameTable): Renames {
  if (hasSameNames(from, to)) return NO_RENAMES;
  return {
    realservers: findNewNames(from.realservers, to.realservers),
    services: findNewNames(from.services, to.services),
  };
}

/** Returns the name after the renames, or null if the name now belongs to another realserver or service. */
export function getNewName(newNames: NewNames, name: string): string | null {
  const newName = newNames.get(name);
  return newName === undefined ? name : newName;
}

/**
 * The ways to match a realserver or service between two configurations, the most exact one first: by all endpoints, by
 * one endpoint, and by the first word of one endpoint. The first two include the ports, which distinguish realservers
 * that have the same address.
 */
const IDENTIFIERS: readonly ((endpoints: readonly string[]) => readonly string[])[] = [
  (endpoints) => [endpoints.join()],
  (endpoints) => endpoints,
  (endpoints) => endpoints.map((endpoint) => endpoint.split(' ')[0] ?? endpoint),
];

/**
 * Returns the new name for each old name. If a name remains but all its endpoints have changed, that counts as a change
 * of address and not as a rename.
 */
function findNewNames(from: EndpointsByName, to: EndpointsByName): NewNames {
  const unmatched = new Map(Object.entries(from));
  const unclaimed = new Map(Object.entries(to));
  const renamed = new Map<string, string>();
  for (const identify of IDENTIFIERS) {
    const owners = [...unclaimed].flatMap(([name, endpoints]) => identify(endpoints).map((id) => ({ id, name })));
    const ownersById = Map.groupBy(owners, ({ id }) => id);
    for (const needsSameName of [true, false]) {
      for (const [name, endpoints] of unmatched) {
        const match = identify(endpoints)
          .flatMap((id) => ownersById.get(id) ?? [])
          .find((owner) => unclaimed.has(owner.name) && (!needsSameName || owner.name === name));
        if (match === undefined) continue;
        unmatched.delete(name);
        unclaimed.delete(match.name);
        if (match.name !== name) renamed.set(name, match.name);
      }
    }
  }
  return new Map<string, string | null>([...[...renamed.values()].map((name) => [name, null] as const), ...renamed]);
}

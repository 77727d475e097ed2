/** Tells apart the destinations of a realserver that serves one service on several ports. */

import { memoize } from './memoize.ts';

/** The name under which a sorry server is listed among the realservers. No realserver can have this name. */
export const SORRY_SERVER_NAME = 'sorry server';

interface Destination {
  readonly name: string;
  readonly port: number | null;
}

interface Destinations {
  readonly realservers: readonly Destination[];
}

/** The repeated names of each list. They are cached, because the agent asks for every destination of a large table. */
const getRepeatedNames = memoize((realservers: Destinations['realservers']): ReadonlySet<string> => {
  const byName = Map.groupBy(realservers, ({ name }) => name);
  return new Set([...byName].flatMap(([name, all]) => (all.length > 1 ? [name] : [])));
});

/** Returns the destination's port if its realserver has other destinations in the service, otherwise undefined. */
export function getDistinguishingPort({ realservers }: Destinations, { name, port }: Destination): number | undefined {
  return getRepeatedNames(realservers).has(name) ? (port ?? 0) : undefined;
}

/** Returns a name that is unique within the service: `web1`, or `web1:8081` for one of several ports. */
export function getDestinationLabel(service: Destinations, destination: Destination): string {
  return formatDestinationLabel({ realserver: destination.name, port: getDistinguishingPort(service, destination) });
}

export function formatDestinationLabel(of: {
  readonly realserver: string;
  readonly port?: number | undefined;
}): string {
  return of.port === undefined ? of.realserver : `${of.realserver}:${of.port}`;
}

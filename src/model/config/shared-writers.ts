/**
 * Finds the services with `one_writer` that lead to the same database, such as its IPv4 and its IPv6 service.
 * A service with a role check is always alone, because its database chooses the writer.
 */
import { memoize } from '../memoize.ts';
import { hasRoleCheck } from './roles-and-standbys.ts';
import type { ServiceConfig } from './virtual-service.ts';

/** Lists for each destination where its connections arrive, such as `db1 3306/tcp`. */
export function listWriterCandidates({ oneWriter, realservers, listen }: ServiceConfig): string[][] {
  if (!oneWriter || realservers.some(hasRoleCheck)) return [];
  return realservers.map(({ name, port }) => {
    const ports = new Set(listen.map((listener) => `${name} ${port || listener.port}/${listener.protocol}`));
    return [...ports].sort();
  });
}

/** Returns the services with `one_writer`, grouped by the writer that they share. A group has one list of realservers. */
export const groupByWriter = memoize((services: readonly ServiceConfig[]): ServiceConfig[][] => {
  const all = services.filter(({ oneWriter }) => oneWriter);
  return [...Map.groupBy(all, (service) => listWriterCandidates(service).join(';') || service).values()];
});

/**
 * Assigns a stable number to each name, for example a firewall mark to a probe. Such an assignment is called a lease.
 * Does no I/O.
 *
 * The kernel's connection table remembers a number for minutes, and its entries must keep referring to the same name. A
 * name therefore keeps its number. A number that is no longer used is reassigned only when no free number is left,
 * starting with the number that has been unused longest. A name gets the same number on every director, unless two
 * names compete for one number.
 */
import { hashName } from '../../model/config/name-hash.ts';

export interface Lease {
  /** The assigned number, from 0 to `count` − 1. */
  readonly number: number;
  /** When the name was last in use (epoch ms), or null while it is in use. */
  readonly unwantedSince: number | null;
}

/** The assigned numbers, keyed by name. */
export type Leases = Readonly<Record<string, Lease>>;

/**
 * Assigns a number to each of the given names, and returns the updated assignments. A name gets no number if all
 * `count` numbers are taken. If no name is or was in use, the result is `before` itself.
 */
export function assignLeases(before: Leases, requestedNames: readonly string[], count: number, wallMs: number): Leases {
  if (staysUnused(before, requestedNames, count)) return before;
  const names = new Set(requestedNames);
  const leases = new Map<string, Lease>();
  const holders = new Map<number, string>();
  for (const [name, { number, unwantedSince }] of Object.entries(before)) {
    if (number >= count || holders.has(number)) continue;
    leases.set(name, { number, unwantedSince: names.has(name) ? null : (unwantedSince ?? wallMs) });
    holders.set(number, name);
  }
  for (const name of names) {
    if (leases.has(name)) continue;
    const number = findFreeNumber(hashName(name), count, holders) ?? findLongestUnused(leases);
    if (number === undefined) continue;
    leases.delete(holders.get(number) ?? '');
    leases.set(name, { number, unwantedSince: null });
    holders.set(number, name);
  }
  return Object.fromEntries(leases);
}

function staysUnused(before: Leases, requestedNames: readonly string[], count: number): boolean {
  const isUnused = ({ number, unwantedSince }: Lease): boolean => unwantedSince !== null && number < count;
  return requestedNames.length === 0 && Object.values(before).every(isUnused);
}

function findFreeNumber(start: number, count: number, holders: ReadonlyMap<number, string>): number | undefined {
  if (holders.size >= count) return undefined;
  let number = start % count;
  while (holders.has(number)) number = (number + 1) % count;
  return number;
}

function findLongestUnused(leases: ReadonlyMap<string, Lease>): number | undefined {
  let found: Lease | undefined;
  for (const lease of leases.values()) {
    if (lease.unwantedSince === null) continue;
    if (found === undefined || lease.unwantedSince < (found.unwantedSince ?? 0)) found = lease;
  }
  return found?.number;
}

/** Assigns firewall marks to services: the configured number, or a free one for `fwmark: auto`. */
import { hashName } from '../name-hash.ts';
import type { RawTopology } from '../schema/topology.ts';

/**
 * The first firewall mark that is assigned automatically. It is a large number, to avoid the small numbers that people
 * choose manually.
 */
const FIRST_AUTO_MARK = 0x4c000001;
const AUTO_MARK_COUNT = 0x40000;

/**
 * Returns the firewall mark of each service, keyed by service name. For `fwmark: auto`, the mark is derived from a hash
 * of the service name (FNV-1a). If that mark is taken, the next free one is used. Unlike sequential numbering, this
 * normally keeps existing marks unchanged when a service is added.
 */
export function assignMarks(rawTopology: RawTopology): ReadonlyMap<string, number> {
  const marks = new Map<string, number>();
  const taken = new Set<number>();
  for (const [name, { fwmark }] of rawTopology.services) {
    if (typeof fwmark?.mark !== 'number') continue;
    marks.set(name, fwmark.mark);
    taken.add(fwmark.mark);
  }
  const automatic = rawTopology.services.filter(([, service]) => needsAutomaticMark(service)).map(([name]) => name);
  for (const name of automatic.sort()) {
    let mark = FIRST_AUTO_MARK + (hashName(name) % AUTO_MARK_COUNT);
    while (taken.has(mark) || isProbeMark(mark, rawTopology.ipvs.probe_marks)) {
      // Try the next mark. The loop always ends, because the range has more marks than there are services.
      mark = mark + 1 < FIRST_AUTO_MARK + AUTO_MARK_COUNT ? mark + 1 : FIRST_AUTO_MARK;
    }
    marks.set(name, mark);
    taken.add(mark);
  }
  return marks;
}

/** An IPVS service has only one port, so a port range needs a mark. */
function needsAutomaticMark({ fwmark, listen = [] }: RawTopology['services'][number][1]): boolean {
  return fwmark === undefined ? listen.some(({ lastPort }) => lastPort !== undefined) : fwmark.mark === 'auto';
}

export function isProbeMark(mark: number, range: RawTopology['ipvs']['probe_marks']): boolean {
  return mark >= range.base && mark < range.base + 2 ** (32 - range.prefixLength);
}

/**
 * Counts the hosts, services and destinations in the text of a topology, so that a topology past a limit is refused
 * before the slow parsing. The counts are lower bounds. topology-size.ts has the exact ones.
 */

import { formatCount, INPUT_LIMITS } from '../input-limits.ts';
import type { OutlineEntry } from './parser/yaml-outline.ts';
import type { EntryCheck } from './parser/yaml-size.ts';
import { SECTION_LIMITS, TOO_MANY_DESTINATIONS } from './topology-size.ts';

const IPV6_ADDRESS = /::|(?::[0-9a-f]{1,4}){7}/i;

const MAX_TOP_LEVEL_KEYS = 1_000;
const NO_TOPOLOGY = `the file has more than ${formatCount(MAX_TOP_LEVEL_KEYS)} top-level keys, so it is no topology; check its path and its indentation`;

export class TopologyOutline {
  readonly #sectionSizes = new Map<string, number>();
  #listedDestinations = 0;
  /** A service without `realservers` uses all those of its family, so these two count only files without IPv6. */
  #ipv4Realservers = 0;
  #ipv4ServicesWithAll = 0;

  addFile(text: string): EntryCheck {
    const countSections = this.#createCounter(text);
    let topLevelKeys = 0;
    return (entry) => {
      const isSection = entry.kind === 'key' && entry.depth === 1 && !text.startsWith('x-', entry.nameStart);
      return isSection && ++topLevelKeys > MAX_TOP_LEVEL_KEYS ? NO_TOPOLOGY : countSections(entry);
    };
  }

  #createCounter(text: string): EntryCheck {
    const isIpv4 = !IPV6_ADDRESS.test(text);
    const keys: string[] = [];
    let serviceKeys = new Set<string>();
    return (entry) => {
      const { kind, depth, nameStart, nameEnd } = entry;
      if (kind === 'key' && depth <= 3) {
        keys.length = depth;
        keys[depth - 1] = text.slice(nameStart, Math.min(nameEnd, nameStart + 64)).replace(/["' ]/g, '');
      }
      const [section = '', , key = ''] = keys;
      if (kind === 'key' && depth === 2) {
        // The keys of the previous service are complete now.
        if (isIpv4 && usesAllRealservers(serviceKeys)) this.#ipv4ServicesWithAll++;
        serviceKeys = new Set();
        return this.#addToSection(section, isIpv4);
      }
      if (section !== 'services') return undefined;
      serviceKeys.add(key);
      if (key === 'realservers' && isListItem(entry, text)) this.#listedDestinations++;
      return this.#checkDestinations();
    };
  }

  #addToSection(section: string, isIpv4: boolean): string | undefined {
    const bound = SECTION_LIMITS.get(section);
    if (bound === undefined) return undefined;
    const size = (this.#sectionSizes.get(section) ?? 0) + 1;
    this.#sectionSizes.set(section, size);
    if (section === 'realservers' && isIpv4) this.#ipv4Realservers++;
    return size > bound.limit ? bound.message : this.#checkDestinations();
  }

  #checkDestinations(): string | undefined {
    const destinations = this.#listedDestinations + this.#ipv4Realservers * this.#ipv4ServicesWithAll;
    return destinations > INPUT_LIMITS.destinations ? TOO_MANY_DESTINATIONS : undefined;
  }
}

function usesAllRealservers(keys: ReadonlySet<string>): boolean {
  return keys.has('listen') && !['realservers', 'shares', '<<'].some((key) => keys.has(key));
}

/** Whether the entry starts an item of a service's list. A block list may have the indentation of its key. */
function isListItem({ kind, depth, offset }: OutlineEntry, text: string): boolean {
  const character = text[offset];
  if (character === '-') return depth <= 4;
  return depth === 4 && (kind === 'item' || character === '[');
}

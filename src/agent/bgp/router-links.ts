/** Measures how long the links to the routers have been up. */
import { getFamily } from '../../model/address.ts';
import { listBgpSessions } from '../../model/config/bgp.ts';
import type { AnnouncementConfig } from '../../model/config/schema/bgp.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Link } from '../kernel/addresses.ts';

export class RouterLinks {
  readonly #upSinceMs = new Map<string, number>();

  /** @returns the longest time among the links of an announcement, or null if all are down */
  update(config: AnnouncementConfig, stored: StoredConfig, links: readonly Link[], nowMs: number): number | null {
    const times = listRouterLinks(config, stored).flatMap((name) => {
      if (!links.some((link) => link.name === name && link.running)) {
        this.#upSinceMs.delete(name);
        return [];
      }
      const sinceMs = this.#upSinceMs.get(name) ?? nowMs;
      this.#upSinceMs.set(name, sinceMs);
      return [nowMs - sinceMs];
    });
    return times.length === 0 ? null : Math.max(...times);
  }
}

/** The sessions of an external daemon are unknown, so each interface with a `dip` counts. */
function listRouterLinks({ vips }: AnnouncementConfig, { config, self }: StoredConfig): string[] {
  const families = new Set(vips.map(getFamily));
  const sessions = listBgpSessions(config, self).filter(({ peer }) => families.has(getFamily(peer.address)));
  const dips = config.directors.find(({ name }) => name === self)?.dips ?? [];
  return (sessions.length > 0 ? sessions.map(({ source }) => source) : dips).map((dip) => dip.interface);
}

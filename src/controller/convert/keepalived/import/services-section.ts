/** Builds the `services` section from the virtual servers of all directors. */
import { getFamily } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, value, values } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import type { KeepalivedService } from './keepalived-service.ts';
import type { ImportedDirector, RealserverNames } from './merge-directors.ts';
import { mergeEntries } from './merge-entries.ts';
import { claimUniqueName } from './unique-name.ts';

const FIRST_KEYS = ['mode', 'tunnel', 'scheduler', 'one_packet', 'persistence', 'realservers'];

/** Merges the services of all keepalived.conf files. Services with the same VIPs and ports become one. */
export function mergeServices(
  directors: readonly ImportedDirector[],
  names: RealserverNames,
  notes: ImportNotes,
): Entry[] {
  const all = directors.flatMap(({ name, keepalived }) =>
    keepalived.services.map((service) => ({ director: name, service })),
  );
  const taken = new Set<string>();
  return [...Map.groupBy(all, ({ service }) => identify(service)).values()].flatMap((copies) => {
    const first = copies[0]?.service;
    if (first === undefined) return [];
    const name = claimUniqueName(first.name, 'service', taken);
    if (directors.length > 1 && copies.length === 1)
      notes.add(
        'lost',
        first.at,
        `virtual_server (${name})`,
        'only one director has this service; the topology applies it to all directors',
      );
    const sides = copies.map(({ director, service }) => ({
      director,
      entries: [...service.parts, entry('realservers', buildRealserverList(service, names), service.at)],
    }));
    const parts = mergeEntries(sides, { section: 'services', name }, notes);
    const rank = ({ key }: Entry): number => (FIRST_KEYS.includes(key) ? FIRST_KEYS.indexOf(key) : FIRST_KEYS.length);
    const sorted = parts.toSorted((a, b) => rank(a) - rank(b));
    return [entry(name, map(buildListenEntry(first), buildMarkEntry(first), ...sorted), first.at)];
  });
}

function identify(service: KeepalivedService): string {
  return service.mark === null ? service.listen.toSorted().join() : `mark ${service.mark} ${isIpv6(service)}`;
}

function isIpv6({ destinations: [first] }: KeepalivedService): boolean {
  return first !== undefined && getFamily(first.address) === 6;
}

function buildListenEntry({ listen, at }: KeepalivedService): Entry | null {
  const [only, ...more] = listen;
  return only === undefined ? null : entry('listen', more.length === 0 ? only : values(listen, at), at);
}

const LISTEN_COMMENT =
  'DECIDE: add `listen` with the addresses and ports that your firewall marks. lvsctl then verifies the service\nand adds the VIPs to the realservers. Without `external`, lvsctl also sets the mark.';

function buildMarkEntry(service: KeepalivedService): Entry | null {
  const { mark, isMarkExternal, listen, at } = service;
  if (mark === null) return null;
  if (!isMarkExternal) return entry('fwmark', mark, at);
  const family = isIpv6(service) ? entry('family', 'ipv6', at) : null;
  const settings = map(entry('mark', mark, at), entry('external', true, at), family);
  return entry('fwmark', settings, at, listen.length === 0 ? LISTEN_COMMENT : null);
}

function buildRealserverList({ destinations }: KeepalivedService, names: RealserverNames): Draft {
  return {
    kind: 'list',
    items: destinations.map(({ at, address, parts, checks }) => {
      const name = names.get(address) ?? address;
      const list: Draft = { kind: 'list', items: checks.map((draft) => ({ draft, at })) };
      const more = [...parts, ...(checks.length > 0 ? [entry('checks', list, at)] : [])];
      return { at, draft: more.length === 0 ? value(name) : map(entry('name', name, at), ...more) };
    }),
  };
}

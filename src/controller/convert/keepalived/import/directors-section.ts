/**
 * Builds the `directors` section. keepalived.conf contains a director's own address only if it sets a source address
 * for VRRP.
 */
import { type Address, getFamily } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, type Origin, values } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import type { ImportedDirector, VirtualRouter } from './merge-directors.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';

export interface DirectorAddress {
  readonly director: string;
  readonly interface: string;
  readonly address: Address;
}

export interface Login {
  readonly host?: string;
  readonly user?: string;
}

interface KnownSettings {
  readonly addresses: readonly DirectorAddress[];
  readonly logins: ReadonlyMap<string, Login>;
}

/**
 * The prefix of the placeholder addresses for directors whose address is unknown. It is reserved for documentation (RFC
 * 5737), so no host has such an address. `lvsctl apply` therefore fails until the user replaces the placeholder.
 */
const PLACEHOLDER = '192.0.2.';
/** The IPv6 documentation prefix (RFC 3849). */
const PLACEHOLDER_V6 = '2001:db8::';

export function buildDirectorsSection(
  directors: readonly ImportedDirector[],
  routers: readonly VirtualRouter[],
  { addresses: given, logins }: KnownSettings,
  notes: ImportNotes,
): Draft {
  const placeholders = { count: 10 };
  return map(
    ...directors.map(({ name }) => {
      const dips = new Map<string, Set<string>>();
      const countBefore = placeholders.count;
      const own = given.filter(({ director }) => director === name);
      const sides = routers.flatMap((router) => router.sides.filter(({ director }) => director === name));
      // Add the director's addresses (`dip`) in the order of its VRRP instances. The order matters, because an instance
      // uses the first address by default.
      for (const { instance } of sides) {
        const { interface: interfaceName, source } = instance;
        if (interfaceName === null) continue;
        const candidates = own.filter((dip) => dip.interface === interfaceName).map(({ address }) => address);
        const known = source ?? candidates.find((address) => getFamily(address) === instance.family) ?? candidates[0];
        if (known !== undefined) addDip(dips, interfaceName, known);
        else addPlaceholderAddress(name, instance, dips, placeholders, notes);
      }
      const others = own.filter(
        ({ address }) => !sides.some(({ instance }) => instance.source === address && instance.interface !== null),
      );
      for (const other of others) addDip(dips, other.interface, other.address);
      if (dips.size === 0) addDip(dips, 'eth0', `${PLACEHOLDER}${++placeholders.count}`);
      const details = { login: logins.get(name) ?? {}, hasPlaceholder: placeholders.count > countBefore };
      return buildDirectorEntry(name, dips, details, sides[0]?.instance.at ?? null);
    }),
  );
}

function addPlaceholderAddress(
  name: string,
  { interface: interfaceName, family, at, name: instance }: KeepalivedInstance,
  dips: Map<string, Set<string>>,
  placeholders: { count: number },
  notes: ImportNotes,
): void {
  if (interfaceName === null || dips.has(interfaceName)) return;
  addDip(
    dips,
    interfaceName,
    family === 4 ? `${PLACEHOLDER}${++placeholders.count}` : `${PLACEHOLDER_V6}${++placeholders.count}`,
  );
  const reason = `the file does not contain the director's own address on ${interfaceName}; pass --dip ${name}:${interfaceName}=ADDRESS`;
  notes.add('decide', at, `vrrp_instance ${instance}`, reason);
}

/**
 * Builds the entry of one director in the `directors` section.
 * @param at the file and line of the director's first vrrp_instance; problems with this director are reported at that
 * line
 */
function buildDirectorEntry(
  name: string,
  dips: ReadonlyMap<string, ReadonlySet<string>>,
  { login, hasPlaceholder }: { readonly login: Login; readonly hasPlaceholder: boolean },
  at: Origin | null,
): Entry {
  const comment = hasPlaceholder
    ? `DECIDE: enter the real addresses of ${name}. Those that start with ${PLACEHOLDER} or ${PLACEHOLDER_V6} are placeholders.`
    : null;
  const dip = [...dips].map(([interfaceName, all]) =>
    entry(interfaceName, all.size === 1 ? ([...all][0] ?? '') : values([...all], null)),
  );
  const ssh = Object.entries(login).map(([key, text]) => entry(key, text));
  return entry(name, map(entry('dip', map(...dip)), ssh.length === 0 ? null : entry('ssh', map(...ssh))), at, comment);
}

function addDip(dips: Map<string, Set<string>>, interfaceName: string, address: string): void {
  dips.set(interfaceName, new Set([...(dips.get(interfaceName) ?? []), address]));
}

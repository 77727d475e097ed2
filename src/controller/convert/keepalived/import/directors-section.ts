/**
 * Builds the `directors` section. keepalived.conf contains a director's own address only if it sets a source address
 * for VRRP.
 */
import { type Address, getFamily, isLinkLocal } from '../../../../model/address.ts';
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

export interface DirectorsSection {
  readonly section: Draft;
  /** The source addresses that are not the first `dip` of their interface, which an instance uses by default. */
  readonly sources: ReadonlyMap<KeepalivedInstance, string>;
}

export function buildDirectorsSection(
  directors: readonly ImportedDirector[],
  routers: readonly VirtualRouter[],
  { addresses: given, logins }: KnownSettings,
  notes: ImportNotes,
): DirectorsSection {
  const sources = new Map<KeepalivedInstance, string>();
  const placeholders = { count: 10 };
  const entries = directors.map(({ name }) => {
    const countBefore = placeholders.count;
    const own = given.filter(({ director }) => director === name);
    const instances = routers
      .flatMap(({ sides }) => sides.filter(({ director }) => director === name))
      .map(({ instance }) => instance);
    const state: DirectorState = { name, own, instances, dips: new Map(), sources, placeholders };
    const { dips } = state;
    // The order matters, because an instance uses the first interface and its first address by default.
    for (const instance of instances) addSourceAddress(instance, state, notes);
    const others = own.filter(({ address }) => !instances.some(({ source }) => source === address));
    for (const other of others) addDip(dips, other.interface, other.address);
    if (dips.size === 0) addDip(dips, 'eth0', `${PLACEHOLDER}${++placeholders.count}`);
    const details = { login: logins.get(name) ?? {}, hasPlaceholder: placeholders.count > countBefore };
    return buildDirectorEntry(name, dips, details, instances[0]?.at ?? null);
  });
  return { section: map(...entries), sources };
}

interface DirectorState {
  readonly name: string;
  /** The addresses from the command line or the host. */
  readonly own: readonly DirectorAddress[];
  readonly instances: readonly KeepalivedInstance[];
  readonly dips: Map<string, Set<string>>;
  readonly sources: Map<KeepalivedInstance, string>;
  readonly placeholders: { count: number };
}

function addSourceAddress(instance: KeepalivedInstance, state: DirectorState, notes: ImportNotes): void {
  const { family, transport, source } = instance;
  const device = instance.interface ?? chooseInterface(instance, state, notes);
  const candidates = state.own.filter((dip) => dip.interface === device).map(({ address }) => address);
  const known = source ?? candidates.find((address) => getFamily(address) === family) ?? candidates[0];
  const first = [...(state.dips.get(device) ?? [])].find((address) => address.includes(':') === (family === 6));
  const usesLinkLocal = family === 6 && transport === 'multicast';
  if (known !== undefined) {
    addDip(state.dips, device, known);
    if (usesLinkLocal ? source !== null && isLinkLocal(source) : known !== (first ?? known))
      state.sources.set(instance, known);
  } else if (!usesLinkLocal || !state.dips.has(device)) guessSourceAddress(instance, device, first, state, notes);
}

/** @param first - the first `dip` of the interface in the family of the instance, if there is one */
function guessSourceAddress(
  { family, at, name }: KeepalivedInstance,
  device: string,
  first: string | undefined,
  state: DirectorState,
  notes: ImportNotes,
): void {
  const ask = (reason: string): void =>
    notes.add('decide', at, `vrrp_instance ${name}`, `${reason} pass --dip ${state.name}:${device}=ADDRESS`);
  if (first === undefined) {
    addDip(state.dips, device, `${family === 4 ? PLACEHOLDER : PLACEHOLDER_V6}${++state.placeholders.count}`);
    ask(`the file does not contain the director's own address on ${device};`);
  } else if (state.instances.some(({ source }) => source === first))
    ask(`it also gets the source address ${first}; if ${device} has another primary address,`);
}

/** keepalived needs no interface for a unicast instance that has a source address. */
function chooseInterface(
  { source, at, name }: KeepalivedInstance,
  { name: director, own, instances }: DirectorState,
  notes: ImportNotes,
): string {
  const first = instances.find((other) => other.interface !== null)?.interface;
  const known = own.find(({ address }) => address === source)?.interface;
  const chosen = first ?? known ?? own[0]?.interface ?? 'eth0';
  const reason = `the instance has no interface, so ${director} uses ${chosen}; check \`dip\` and \`interface\``;
  if (chosen !== known) notes.add('decide', at, `vrrp_instance ${name}`, reason);
  return chosen;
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
    ? `DECIDE: enter the real addresses of the directors. Those that start with ${PLACEHOLDER} or ${PLACEHOLDER_V6} are placeholders.`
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

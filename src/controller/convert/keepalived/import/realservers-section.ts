/** Builds the `realservers` section. A realserver at an address of a director is that director. */
import type { Address } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import type { DirectorAddress } from './directors-section.ts';
import type { ImportNotes } from './import-notes.ts';
import { listListenAddresses } from './listen-addresses.ts';
import { assignRealserverNames, type ImportedDirector, type RealserverNames } from './merge-directors.ts';
import { chooseNatGateways } from './nat-gateways.ts';

interface KnownHosts {
  readonly addresses: readonly DirectorAddress[];
  readonly names: RealserverNames;
}

export function buildRealserversSection(
  directors: readonly ImportedDirector[],
  given: KnownHosts,
  notes: ImportNotes,
): { readonly names: RealserverNames; readonly section: Draft } {
  const owners = mapDirectorAddresses(directors, given.addresses);
  // A realserver has one address, so only one address of a director can have the director's name.
  const primaries = new Map(
    listRealserverAddresses(directors)
      .toReversed()
      .flatMap((address) => {
        const director = owners.get(address);
        return director === undefined ? [] : [[director, address] as const];
      }),
  );
  const known = new Map([...[...primaries].map(([director, address]) => [address, director] as const), ...given.names]);
  const names = assignRealserverNames(directors, known);
  const gateways = chooseNatGateways(directors, notes);
  const buildEntry = ([address, name]: readonly [Address, string]): Entry => {
    const gateway = gateways.get(address);
    const isLoopback = /^(127\.|::1$)/.test(address);
    const isDirector = directors.some((director) => director.name === name);
    const isOtherAddress = !isDirector && (isLoopback || (owners.has(address) && !known.has(address)));
    const questions = [
      ...(isOtherAddress ? ['This is another address of a director, so lvsctl must not log in to it.'] : []),
      ...askAboutGateway(gateway),
    ];
    const settings = map(
      entry('rip', address),
      gateway === undefined ? null : entry('gateway', gateway),
      isOtherAddress ? entry('managed', false) : null,
    );
    return entry(name, settings, null, questions.join('\n') || null);
  };
  return { names, section: map(...[...names].map(buildEntry)) };
}

function listRealserverAddresses(directors: readonly ImportedDirector[]): Address[] {
  const services = directors.flatMap(({ keepalived }) => keepalived.services);
  return [...new Set(services.flatMap(({ destinations }) => destinations.map(({ address }) => address)))];
}

function mapDirectorAddresses(
  directors: readonly ImportedDirector[],
  given: readonly DirectorAddress[],
): RealserverNames {
  const sources = directors.flatMap(({ name, keepalived }) =>
    keepalived.instances.flatMap(({ source }) => (source === null ? [] : [[source, name] as const])),
  );
  return new Map([...sources, ...given.map(({ address, director }) => [address, director] as const)]);
}

const GATEWAY_QUESTION = 'DECIDE: check that each address under `gateway` is the gateway of its realserver.';
const EXTERNAL_GATEWAY_QUESTION =
  'DECIDE: NAT replies must pass the MASTER. To let lvsctl set that route, replace each `external` with a VIP.';

function askAboutGateway(gateway: Address | 'external' | undefined): string[] {
  if (gateway === undefined) return [];
  return [gateway === 'external' ? EXTERNAL_GATEWAY_QUESTION : GATEWAY_QUESTION];
}

/**
 * Finds the address of a single director without VRRP. If a service and one of its realservers have the same address,
 * it can only be the director's own. The file does not name the interface.
 */
export function inferOwnServiceAddress(
  directors: readonly ImportedDirector[],
  given: readonly DirectorAddress[],
): DirectorAddress[] {
  const [only, ...others] = directors;
  if (only === undefined || others.length > 0 || given.length > 0 || only.keepalived.instances.length > 0) return [];
  const served = new Set(only.keepalived.services.flatMap(({ listen }) => listListenAddresses(listen)));
  return listRealserverAddresses(directors)
    .filter((address) => served.has(address))
    .map((address) => ({ director: only.name, interface: 'eth0', address }));
}

/** Derives the `listen` entries of a service on a firewall mark from the director's rules that set the mark. */
import { type Address, formatEndpoint, parseAddress } from '../../../../model/address.ts';
import type { MarkRule } from '../../../../model/firewall/mark-rules.ts';
import type { NatCondition } from '../../../../model/firewall/nat-rule.ts';
import type { ImportNotes } from './import-notes.ts';
import type { KeepalivedService } from './keepalived-service.ts';

export function addMarkedListeners(
  service: KeepalivedService,
  rules: readonly MarkRule[],
  notes: ImportNotes,
): KeepalivedService {
  const { at, mark } = service;
  if (mark === null) return service;
  const own = rules.filter((rule) => rule.mark === mark);
  const listeners = own.map(({ conditions }) => listListeners(conditions));
  // lvsctl can take over the marking only if `listen` selects the same packets as the rules.
  const isMarkExternal =
    own.length === 0 ||
    own.some(({ conditions }, index) => listeners[index]?.length === 0 || !conditions.every(isConvertible));
  for (const { text } of own)
    if (isMarkExternal) notes.add('decide', at, `fwmark ${mark}`, `keep this rule, because it sets the mark: ${text}`);
    else
      notes.add('harmless', at, `fwmark ${mark}`, `lvsctl sets the mark itself; after the migration, remove: ${text}`);
  return { ...service, isMarkExternal, listen: [...new Set(listeners.flat())] };
}

/** A rule for an interface or an address family selects the same clients as its destination address. */
const CONVERTIBLE_FIELDS: readonly NatCondition['field'][] = ['destination', 'protocol', 'port', 'family', 'interface'];

function isConvertible({ field, isNegated }: NatCondition): boolean {
  return !isNegated && CONVERTIBLE_FIELDS.includes(field);
}

const PROTOCOLS: readonly string[] = ['tcp', 'udp', 'sctp'];

function listListeners(all: readonly NatCondition[]): string[] {
  const conditions = all.filter(isConvertible);
  const select = <Value>(read: (condition: NatCondition) => readonly Value[] | null): readonly Value[] | undefined =>
    conditions
      .map(read)
      .filter((found) => found !== null)
      .reduce<readonly Value[] | undefined>(
        (kept, found) => found.filter((item) => kept?.includes(item) ?? true),
        undefined,
      );
  const addresses = select((found) => (found.field === 'destination' ? parseHosts(found.values) : null)) ?? [];
  const protocols = select((found) => (found.field === 'protocol' ? found.values : null)) ?? ['tcp', 'udp'];
  const ports = select((found) => (found.field === 'port' ? found.ranges.flatMap(formatPorts) : null)) ?? ['0'];
  return addresses.flatMap((address) =>
    protocols
      .filter((protocol) => PROTOCOLS.includes(protocol))
      .flatMap((protocol) => ports.map((port) => formatListen(address, port, protocol))),
  );
}

/** Returns null if a value is a network or a range. */
function parseHosts(values: readonly string[]): Address[] | null {
  const hosts = values.flatMap((text) => parseAddress(text.replace(text.includes(':') ? /\/128$/ : /\/32$/, '')) ?? []);
  return hosts.length === values.length ? hosts : null;
}

/** A longer range stays a range, because a list of its ports would be unreadable. */
const MAX_LISTED_PORTS = 16;

function formatPorts([first, last]: readonly [number, number]): string[] {
  if (last - first >= MAX_LISTED_PORTS) return [`${first}-${last}`];
  return Array.from({ length: last - first + 1 }, (_, index) => String(first + index));
}

function formatListen(address: Address, port: string, protocol: string): string {
  return `${formatEndpoint(address, 0).replace(/0$/, port)}${protocol === 'tcp' ? '' : `/${protocol}`}`;
}

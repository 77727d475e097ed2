/** Converts the realservers of one or more virtual_server blocks into the entries of one service. */

import type { Address } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, type Origin, toPlainValue } from '../../editable-yaml-tree.ts';
import { isSameForwarding } from './forwarding-settings.ts';
import type { ImportNotes } from './import-notes.ts';
import type { RealServer, RealServerPolicy } from './real-server-block.ts';
import { formatStatement } from './statement-parser.ts';

export interface KeepalivedDestination {
  readonly at: Origin;
  readonly address: Address;
  /** The port, weight and thresholds of the realserver in this service. */
  readonly parts: readonly Entry[];
  readonly checks: readonly Draft[];
  readonly policy: RealServerPolicy;
}

/** The method of the first realserver applies to all of them. */
export function buildDestinations(
  servers: readonly RealServer[],
  service: CheckContext,
  notes: ImportNotes,
): KeepalivedDestination[] {
  const { ports } = service;
  const [first] = servers;
  if (first === undefined) return [];
  for (const { forwarding, statement } of servers)
    if (!isSameForwarding(forwarding, first.forwarding))
      notes.add('lost', statement.at, 'lvs_method', OTHER_METHOD_REASON);
  const isNat = first.forwarding.mode === 'nat';
  const servicePort = ports.length === 1 ? (ports[0] ?? 0) : 0;
  // Only NAT can forward to another port. It does so for every listener (ipvs_group_cmd).
  const getPort = ({ port }: RealServer): number => (isNat && port) || servicePort;
  const entries = Map.groupBy(servers, (server) => `${server.address} ${getPort(server)}`);
  const unique = [...entries.values()].flatMap((same) => selectFirst(same, notes));
  const hosts = Map.groupBy(unique, ({ address }) => address);
  const isRepeated = ({ address }: RealServer): boolean => hosts.get(address)?.length !== 1;
  const portless = new Set(unique.filter((server) => isRepeated(server) && getPort(server) === 0));
  for (const { statement } of portless) notes.add('lost', statement.at, formatStatement(statement), MIXED_PORTS_REASON);
  const kept = unique.filter((server) => !portless.has(server));
  return kept.map((server) => {
    const { statement, address, weight, keys, policy } = server;
    const { at } = statement;
    if (!isNat) reportIgnoredPort(server, ports, notes);
    const port = getPort(server);
    const parts = [
      ...(port !== 0 && (port !== servicePort || isRepeated(server)) ? [entry('port', port, at)] : []),
      ...(weight === 1 ? [] : [entry('weight', weight, at)]),
      ...keys,
    ];
    const checks = server.checks.map((check) => adaptCheckTarget(check, port, service, notes));
    return { at, address, parts, checks, policy };
  });
}

const OTHER_METHOD_REASON = 'all realservers of a service use the `mode` and `tunnel` of the first one';
const MIXED_PORTS_REASON =
  'this entry is left out with its checks and commands, because a host that is listed several times needs a port in each entry';

/** The kernel has one entry for each address and port, and keepalived ignores the error for a second one. */
function selectFirst([first, ...others]: readonly RealServer[], notes: ImportNotes): RealServer[] {
  if (first === undefined) return [];
  const describe = ({ weight, keys, checks, policy }: RealServer): string =>
    JSON.stringify([
      weight,
      [map(...keys), ...checks].map(toPlainValue),
      policy.startsDown,
      policy.quiesces,
      policy.notifyUp?.words,
      policy.notifyDown?.words,
    ]);
  for (const other of others) {
    const isSame = describe(other) === describe(first);
    const reason = `the real_server in line ${first.statement.at.line} has the same IPVS entry${isSame ? ' and settings' : ', and keepalived lets both change it; only that one is imported'}`;
    notes.add(isSame ? 'harmless' : 'lost', other.statement.at, formatStatement(other.statement), reason);
  }
  return [first];
}

function reportIgnoredPort({ statement, port }: RealServer, ports: readonly number[], notes: ImportNotes): void {
  const others = ports.filter((other) => other !== 0 && other !== port);
  if (port === 0 || others.length === 0) return;
  const reason = `only NAT can change the port, so clients reach port ${others.join(', ')}, as with keepalived`;
  notes.add('decide', statement.at, formatStatement(statement), reason);
}

export interface CheckContext {
  /** The ports of the service's listeners, without duplicates. */
  readonly ports: readonly number[];
  /** The firewall marks of all services. */
  readonly marks: ReadonlySet<number>;
}

/** Has a key for each kind of check that needs a port. */
const USUAL_PORTS = new Map(Object.entries({ tcp: 80, http: 80, https: 443, smtp: 25, dns: 53, udp: 53 }));

const PORT_COMMENT = 'DECIDE: keepalived.conf has no port for this check. Set the right one.';
const MARK_REASON =
  'a service has this mark, so IPVS could send the check to another realserver; the topology checks the realserver directly';

/** @param port - the port to which IPVS forwards, or 0 if that depends on the packet */
function adaptCheckTarget(check: Draft, port: number, service: CheckContext, notes: ImportNotes): Draft {
  if (check.kind !== 'map') return check;
  return map(...adaptPort(omitServiceMark(check.entries, service, notes), port, service));
}

function adaptPort(entries: readonly Entry[], port: number, { ports }: CheckContext): readonly Entry[] {
  // lvsctl checks this port by default.
  if (port !== 0) return entries.filter(({ key, draft }) => key !== 'port' || toPlainValue(draft) !== port);
  const [kind] = entries;
  const usual = USUAL_PORTS.get(kind?.key ?? '');
  if (usual === undefined || entries.some(({ key }) => key === 'port')) return entries;
  const chosen = ports.includes(usual) ? usual : (ports.find((found) => found !== 0) ?? usual);
  return entries.toSpliced(1, 0, entry('port', chosen, kind?.at, PORT_COMMENT));
}

function omitServiceMark(entries: readonly Entry[], { marks }: CheckContext, notes: ImportNotes): readonly Entry[] {
  const mark = entries.find(({ key, draft }) => key === 'mark' && marks.has(Number(toPlainValue(draft))));
  if (mark?.at == null) return entries;
  notes.add('lost', mark.at, `fwmark ${toPlainValue(mark.draft)}`, MARK_REASON);
  // Such a check usually connects to the VIP. Without the mark, it would not test this realserver.
  return entries.filter(({ key }) => key !== 'mark' && key !== 'connect');
}

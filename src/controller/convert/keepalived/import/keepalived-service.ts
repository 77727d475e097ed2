/**
 * Builds the services that keepalived creates in the kernel. One virtual_server can give several services, and several
 * blocks can add their realservers to one.
 */

import { type Address, type Family, formatEndpoint, getFamily } from '../../../../model/address.ts';
import { areDraftsEqual, type Draft, type Entry, entry, list, map, type Origin } from '../../editable-yaml-tree.ts';
import { chooseServiceName } from '../service-name.ts';
import { buildDestinations, type KeepalivedDestination } from './destinations.ts';
import { formatOrigin, type ImportNotes } from './import-notes.ts';
import type { KeepalivedListener } from './listen-addresses.ts';
import { NotifyCommands } from './notify-commands.ts';
import { reportIgnored } from './numbers.ts';
import { buildFailurePolicy, buildSchedulerEntry, convertRealserverCommands } from './service-policy.ts';
import { buildSorryEntry } from './sorry-server.ts';
import { formatStatement } from './statement-parser.ts';
import type { VirtualServer } from './virtual-server-block.ts';

export interface KeepalivedService {
  readonly at: Origin;
  /** A descriptive name, derived from the virtual_server_group or the port. */
  readonly name: string;
  /** The VIPs and ports of the service, in topology syntax. Empty for a firewall mark whose rules are unknown. */
  readonly listen: readonly string[];
  readonly mark: number | null;
  /** Set if the director's own firewall rules must keep setting the mark. */
  readonly isMarkExternal: boolean;
  readonly parts: readonly Entry[];
  readonly destinations: readonly KeepalivedDestination[];
}

/** Listeners of one address family that get their realservers from the same blocks. */
interface ServicePlan {
  readonly listeners: readonly KeepalivedListener[];
  readonly family: Family;
  readonly first: VirtualServer;
  readonly later: readonly VirtualServer[];
}

/** @param vips - the addresses that the VRRP instances hold */
export function buildServices(
  blocks: readonly VirtualServer[],
  vips: ReadonlySet<Address>,
  notes: ImportNotes,
): KeepalivedService[] {
  const marks = new Set(blocks.flatMap(({ listeners }) => listeners.flatMap(({ mark }) => mark ?? [])));
  return planServices(blocks).map((plan) => buildService(plan, { vips, marks }, notes));
}

export function formatListen(
  { address, port }: Pick<KeepalivedListener, 'address' | 'port'>,
  protocol: string,
): string {
  return `${formatEndpoint(String(address), port)}${protocol === 'tcp' ? '' : `/${protocol}`}`;
}

function planServices(blocks: readonly VirtualServer[]): ServicePlan[] {
  const uses = blocks.flatMap((block, index) =>
    block.listeners.map((listener) => {
      const family = listener.address === null ? (listener.family ?? block.family) : getFamily(listener.address);
      return { listener, family, block, index };
    }),
  );
  const byListener = Map.groupBy(uses, ({ listener, family, block }) =>
    listener.mark === null ? formatListen(listener, block.protocol) : `${listener.mark} ${family}`,
  );
  const byBlocks = Map.groupBy(byListener.values(), (same) =>
    [same[0]?.listener.mark, same[0]?.family, ...new Set(same.map(({ index }) => index))].join(),
  );
  return [...byBlocks.values()].flatMap((all) => {
    const [use, ...others] = all[0] ?? [];
    if (use === undefined) return [];
    const later = [...new Set(others.map(({ block }) => block))].filter((block) => block !== use.block);
    return { listeners: all.flatMap(([same]) => same?.listener ?? []), family: use.family, first: use.block, later };
  });
}

function buildService(
  plan: ServicePlan,
  { vips, marks }: { readonly vips: ReadonlySet<Address>; readonly marks: ReadonlySet<number> },
  notes: ImportNotes,
): KeepalivedService {
  const { listeners, first, later } = plan;
  const { statement, protocol, scriptUser } = first;
  const { at } = statement;
  const mark = listeners[0]?.mark ?? null;
  for (const block of later) reportRepeatedBlock(block, first, notes);
  const servers = [first, ...later].flatMap((block) => block.servers);
  const forwarding = servers[0]?.forwarding ?? first.forwarding;
  const ports = [...new Set(listeners.map(({ port }) => port))];
  const commands = new NotifyCommands(scriptUser, notes);
  for (const line of first.quorumCommands) commands.add(line.words[0] === 'quorum_up' ? 'up' : 'down', line, 'quorum');
  const destinations = convertRealserverCommands(
    buildDestinations(servers, { ports, marks }, notes),
    { scriptUser, commands },
    notes,
  );
  const quiesces = destinations.some(({ policy }) => policy.quiesces);
  reportFailureHandling(plan, destinations, notes);
  const shared = findSharedChecks(destinations);
  const quorum = [...first.quorum, ...commands.list('quorum')];
  const port = ports.length === 1 ? (ports[0] ?? null) : null;
  const parts = [
    entry('mode', forwarding.mode, forwarding.at),
    ...(forwarding.mode === 'tun' && forwarding.tunnel ? [entry('tunnel', forwarding.tunnel, forwarding.at)] : []),
    ...buildSchedulerEntry(first.scheduler, destinations, notes),
    ...first.scheduling,
    ...(shared === null ? [] : [entry('checks', list(shared.map((draft) => ({ draft, at }))), at)]),
    ...buildFailurePolicy(destinations, first.scheduler, at, notes),
    ...(quorum.length > 0 ? [entry('quorum', map(...quorum), at)] : []),
    ...buildSorryEntry(
      first.sorry,
      { ...plan, forwarding, defaultForwarding: first.forwarding, mark, port, quiesces },
      notes,
    ),
    ...commands.buildEntry(),
    ...buildSuspendEntry(plan, vips, notes),
  ];
  return {
    at,
    name: chooseServiceName(statement, listeners, protocol, mark),
    listen: mark === null ? listeners.map((listener) => formatListen(listener, protocol)) : [],
    mark,
    isMarkExternal: mark !== null,
    parts,
    destinations: shared === null ? destinations : destinations.map((destination) => ({ ...destination, checks: [] })),
  };
}

/** The kernel keeps the service of the first block, and keepalived ignores the error for the second (ipvs_talk). */
function reportRepeatedBlock(block: VirtualServer, first: VirtualServer, notes: ImportNotes): void {
  const { statement } = block;
  const where = formatOrigin(first.statement.at);
  const reason = `as in keepalived, its realservers join the service of ${where}, whose scheduler and persistence apply`;
  notes.add('decide', statement.at, formatStatement(statement), reason);
  const hasOwnPolicy = ({ quorum, quorumCommands, sorry, haSuspend }: VirtualServer): boolean =>
    quorum.length + quorumCommands.length > 0 || sorry !== null || haSuspend !== null;
  if (!hasOwnPolicy(first) && !hasOwnPolicy(block)) return;
  const loss = `keepalived applies the quorum, sorry server and ha_suspend to each block; the topology applies those of ${where} to the whole service`;
  notes.add('lost', statement.at, formatStatement(statement), loss);
}

function reportFailureHandling(
  { first, listeners }: ServicePlan,
  destinations: readonly KeepalivedDestination[],
  notes: ImportNotes,
): void {
  const omega = first.quorum.find(({ key }) => key === 'on_stop')?.at;
  if (omega != null && destinations.some(({ policy }) => policy.notifyDown !== null))
    notes.add('lost', omega, 'omega', 'a stopping agent runs `quorum.down`, but not `notify.down`');
  const { sorry } = first;
  const isSorry = ({ address, checks, policy }: KeepalivedDestination): boolean =>
    address === sorry?.address && checks.length > 0 && policy.startsDown && policy.quiesces;
  const shared =
    'keepalived can leave this realserver at weight 0 while its checks fail; lvsctl uses it as the sorry server';
  if (sorry !== null && destinations.some(isSorry)) notes.add('lost', sorry.statement.at, 'sorry_server', shared);
  const hasFlows =
    first.protocol === 'udp' &&
    listeners[0]?.mark === null &&
    !first.scheduling.some(({ key }) => key === 'one_packet');
  const reason = 'with UDP, lvsctl removes a failed realserver, so that its flows move to another one';
  if (hasFlows && destinations.some(({ policy }) => policy.quiesces))
    notes.add('decide', first.statement.at, 'inhibit_on_failure', reason);
}

function buildSuspendEntry({ first, listeners }: ServicePlan, vips: ReadonlySet<Address>, notes: ImportNotes): Entry[] {
  const { haSuspend } = first;
  if (haSuspend === null) return [];
  const { at } = haSuspend;
  if (first.listeners.some(({ mark }) => mark !== null))
    return reportIgnored(haSuspend, 'the virtual_server has a firewall mark', notes) ?? [];
  if (listeners.every(({ address }) => address !== null && vips.has(address))) {
    notes.add(
      'decide',
      at,
      'ha_suspend',
      'imported as `only_when_master`, so a BACKUP also has no IPVS entries for the service',
    );
    return [entry('only_when_master', true, at)];
  }
  notes.add('lost', at, 'ha_suspend', '`only_when_master` needs the VIP of a vrrp_instance, so the checks always run');
  return [];
}

/** Returns the health checks that all realservers share, or null if they have different checks or none. */
function findSharedChecks(destinations: readonly KeepalivedDestination[]): readonly Draft[] | null {
  const [first] = destinations;
  if (first === undefined || first.checks.length === 0) return null;
  const toList = ({ checks, at }: KeepalivedDestination): Draft => list(checks.map((draft) => ({ draft, at })));
  return destinations.every((destination) => areDraftsEqual(toList(destination), toList(first))) ? first.checks : null;
}

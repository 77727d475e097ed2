/**
 * Builds the VRRP instances and sync groups of the configuration, including their directors, interfaces, source
 * addresses and trackers.
 */

import { type Address, type Family, getFamily, parseAddress } from '../../address.ts';
import { describeNode, type PathStep } from '../parser/yaml-node-tree.ts';
import type { RawTopology } from '../schema/topology.ts';
import { instance, virtualMac } from '../schema/vrrp-instance.ts';
import { track, trackedInterface } from '../schema/vrrp-track.ts';
import { suggestName } from '../suggest-name.ts';
import { findLeadingMember } from '../sync-group.ts';
import { getDefaultVirtualInterfaceName } from '../virtual-mac.ts';
import type { InstanceConfig, VrrpRouterConfig } from '../vrrp-instance.ts';
import type { ResolveContext } from './resolve-context.ts';

export type RawInstance = RawTopology['vrrp'][number][1];

/**
 * The VRRP priority of the first director in the `prefer` list. The following directors get 100, 90 and so on, with a
 * minimum of 1.
 */
const FIRST_PRIORITY = 110;
const PRIORITY_STEP = 10;

const GROUP_V4 = '224.0.0.18' as Address; // RFC 9568 section 5.1.1.2
const GROUP_V6 = parseAddress('ff02::12') ?? GROUP_V4; // section 5.1.2.2

export function resolveInstances(context: ResolveContext): InstanceConfig[] {
  const instances = context.rawTopology.vrrp.map(([name, raw]) => resolveInstance(name, raw, context));
  return instances.map((own) => orderLikeSyncGroup(own, instances, context));
}

/**
 * Gives a sync group member the leading member's order of BACKUPs. Otherwise two directors can each win one member,
 * and step down for each other without end. Other directors, or another preferred one, are an error in the validation.
 */
function orderLikeSyncGroup(
  own: InstanceConfig,
  instances: readonly InstanceConfig[],
  { rawTopology, report }: ResolveContext,
): InstanceConfig {
  const [group = '', settings] = rawTopology.sync_groups.find(([, { members }]) => members.includes(own.name)) ?? [];
  const first = findLeadingMember(settings?.members ?? [], instances);
  const order = first?.speakers.map(({ director }) => director) ?? [];
  const ordered = order.flatMap((name) => own.speakers.find(({ director }) => director === name) ?? []);
  if (ordered.length !== own.speakers.length || ordered[0] !== own.speakers[0]) return own;
  if (ordered.every(({ priority }, index) => priority === own.speakers[index]?.priority)) return own;
  const message = `${own.name} has another order of directors than ${first?.name}, so both use the order ${order.join(', ')}`;
  report(['sync_groups', group], message, {
    severity: 'warning',
    expected: 'the same order in all instances of the sync group, because these instances fail over together',
  });
  return {
    ...own,
    speakers: own.speakers.map((speaker, index) => ({ ...(ordered[index] ?? speaker), priority: speaker.priority })),
  };
}

function resolveInstance(name: string, raw: RawInstance, context: ResolveContext): InstanceConfig {
  const family = getInstanceFamily(raw);
  const { vips = [] } = raw;
  return {
    name,
    ...instance.store(raw),
    version: raw.version ?? (vips.length === 0 ? 2 : 3),
    family,
    vips,
    speakers: resolveRouters(name, raw, context),
    multicastGroup: raw.multicast_group ?? (family === 4 ? GROUP_V4 : GROUP_V6),
    virtualMac: resolveVirtualMac(raw, family),
    track: resolveTrack(name, raw, context.rawTopology),
  };
}

function getInstanceFamily({ vips: [first] = [] }: RawInstance): Family {
  return first === undefined ? 4 : getFamily(first.address);
}

function resolveVirtualMac(raw: RawInstance, family: Family): InstanceConfig['virtualMac'] {
  const { name, transmit_from: transmitFrom } = raw.virtual_mac;
  return {
    ...virtualMac.store(raw.virtual_mac),
    transmitFrom: transmitFrom ?? (raw.transport === 'multicast' ? 'virtual' : 'base'),
    ...(name !== undefined && name !== getDefaultVirtualInterfaceName(family, raw.vrid) && { name }),
  };
}

interface Participant {
  readonly director: string;
  readonly priority: number;
  readonly steps: readonly PathStep[];
}

function listParticipants(name: string, raw: RawInstance, { report }: ResolveContext): Participant[] {
  const at = ['vrrp', name];
  if (raw.prefer !== undefined && raw.priority !== undefined) {
    report([...at, 'priority'], '`prefer` and `priority` cannot be used together', {
      expected: 'only one of the two keys',
    });
  }
  if (raw.prefer === undefined && raw.priority === undefined) {
    const expected = 'prefer: [lb1, lb2], or priority: { lb1: 110, lb2: 100 }';
    report(at, 'the instance has no directors: set `prefer` or `priority`', { expected });
  }
  const byPriority = (raw.priority ?? []).map(([director, priority]) => ({
    director,
    priority,
    steps: [...at, 'priority', director],
  }));
  const byPreference = (raw.prefer ?? []).map((director, index) => ({
    director,
    priority: Math.max(1, FIRST_PRIORITY - PRIORITY_STEP * index),
    steps: [...at, 'prefer', index],
  }));
  return raw.prefer === undefined ? byPriority : byPreference;
}

function resolveRouters(name: string, raw: RawInstance, context: ResolveContext): VrrpRouterConfig[] {
  const { rawTopology, report } = context;
  const seen = new Set<string>();
  const routers = listParticipants(name, raw, context).flatMap(({ director, priority, steps }) => {
    if (seen.has(director)) report(steps, `director '${director}' is listed twice`);
    seen.add(director);
    const dips = rawTopology.directors.find(([other]) => other === director)?.[1].dip;
    const router = dips === undefined ? undefined : resolveInterfaceAndSource(dips, name, director, raw, context);
    return router === undefined ? [] : [{ director, priority, ...router }];
  });
  checkSources(name, raw, routers, context);
  return routers.sort((a, b) => b.priority - a.priority);
}

type Dips = RawTopology['directors'][number][1]['dip'];

function resolveInterfaceAndSource(
  dips: Dips,
  name: string,
  director: string,
  raw: RawInstance,
  { report }: ResolveContext,
) {
  const [first] = dips;
  const own = raw.per_director.find(([other]) => other === director)?.[1]['interface'];
  const wanted = own === undefined ? raw.interface : own.kind === 'scalar' ? own.source : describeNode(own);
  const dip = wanted === undefined ? first : dips.find(([dipInterface]) => dipInterface === wanted);
  if (dip === undefined) {
    if (first === undefined) return undefined;
    const interfaces = dips.map(([dipInterface]) => dipInterface);
    const steps = ['vrrp', name, ...(own === undefined ? [] : ['per_director', director]), 'interface'];
    report(steps, `director '${director}' has no \`dip\` on interface ${wanted}`, {
      expected: `one of ${interfaces.join(', ')}`,
      suggestion: suggestName(wanted ?? '', interfaces),
    });
    return undefined;
  }
  const [interfaceName, addresses] = dip;
  const [configuredSource, second] = dips.flatMap(([, list]) => list).filter((found) => raw.source?.includes(found));
  if (second !== undefined && second !== configuredSource)
    report(['vrrp', name, 'source'], `${configuredSource} and ${second} both belong to director '${director}'`, {
      expected: 'at most one address of each director',
    });
  return { interface: interfaceName, source: configuredSource ?? selectSource(addresses, raw) };
}

/**
 * Selects the source address of advertisements: the first address in the instance's address family. Returns null for
 * IPv6 multicast, because those advertisements are sent from the interface's link-local address (RFC 9568 section
 * 5.1.2.1). The director looks up the link-local address itself.
 */
function selectSource(addresses: readonly Address[], raw: RawInstance): Address | null {
  const family = getInstanceFamily(raw);
  if (family === 6 && raw.transport === 'multicast') return null;
  return addresses.find((address) => getFamily(address) === family) ?? addresses[0] ?? null;
}

function checkSources(
  name: string,
  raw: RawInstance,
  routers: readonly VrrpRouterConfig[],
  { rawTopology, report }: ResolveContext,
): void {
  if (raw.source === undefined) return;
  const own = rawTopology.directors
    .filter(([director]) => routers.some((router) => router.director === director))
    .flatMap(([, { dip }]) => dip.flatMap(([, addresses]) => addresses));
  for (const address of raw.source.filter((found) => !own.includes(found)))
    report(['vrrp', name, 'source'], `${address} is not a \`dip\` of any director of this instance`, {
      expected: ["one of the directors' own addresses", routers.flatMap(({ source }) => source ?? []).join(', ')]
        .filter((words) => words !== '')
        .join(', such as '),
    });
}

/** Gives the instance its own trackers, followed by those of its sync group. */
function resolveTrack(name: string, raw: RawInstance, rawTopology: RawTopology): InstanceConfig['track'] {
  const group = rawTopology.sync_groups.find(([, { members }]) => members.includes(name))?.[1].track;
  const lists = Object.entries(raw.track).map(([kind, own]) => [
    kind,
    [...own, ...(group?.[kind as keyof typeof group] ?? [])],
  ]);
  const all: RawInstance['track'] = Object.fromEntries(lists);
  const getScriptWeight = (script: string): number =>
    rawTopology.scripts.find(([other]) => other === script)?.[1].weight ?? 0;
  const toTracker = (own: (typeof all.scripts)[number], defaultWeight = 0) => ({
    name: own.name,
    weight: own.weight ?? defaultWeight,
    ...trackedInterface.store(own),
  });
  return {
    interfaces: all.interfaces.map((own) => toTracker(own)),
    scripts: all.scripts.map((own) => toTracker(own, getScriptWeight(own.name))),
    services: all.services.map((own) => toTracker(own)),
    ...track.store(all),
  };
}

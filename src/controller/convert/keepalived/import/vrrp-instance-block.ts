/** Converts a `vrrp_instance NAME { … }` block (keepalived.conf(5), "VRRP instance(s)"). */

import { type Address, type Family, isLinkLocal } from '../../../../model/address.ts';
import type { Entry, Origin } from '../../editable-yaml-tree.ts';
import type { HmacSettings } from './auth-hmac-block.ts';
import { type Authentication, resolveAuthentication } from './authentication-block.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import type { KeepalivedSyncGroup } from './sync-group-block.ts';
import { type KeepalivedTracker, mergeGroupTrackers, removeOwnerWeights, removeWeights } from './track-blocks.ts';
import { chooseVirtualInterfaceName } from './use-vmac.ts';
import { buildInstanceEntries, type InstanceState, OWNER_PRIORITY, resolvePriority } from './vrrp-instance-entries.ts';
import { type BlockContext, readInstanceBlock } from './vrrp-instance-statements.ts';

export interface KeepalivedInstance {
  readonly name: string;
  readonly at: Origin;
  readonly vrid: number;
  readonly family: Family;
  readonly interface: string | null;
  readonly priority: number;
  /** All addresses of the instance, including those that are not advertised. */
  readonly vips: readonly Address[];
  readonly transport: 'unicast' | 'multicast';
  readonly source: Address | null;
  readonly peers: readonly Address[];
  /** The authentication that keepalived really uses. */
  readonly authentication: Authentication | null;
  readonly signing: HmacSettings | null;
  readonly trackers: readonly KeepalivedTracker[];
  /** The `lvs_sync_daemon_interface` statement. */
  readonly syncInterface: Statement | null;
  /** The topology entries that must be the same on all directors. */
  readonly shared: readonly Entry[];
}

export interface InstanceContext extends BlockContext {
  /** The names of the instances with priority 255. */
  readonly owners: ReadonlySet<string>;
  /** The names of the virtual MAC interfaces of the earlier instances. `parseInstance` adds to them. */
  readonly virtualInterfaces: Set<string>;
  readonly groups: readonly KeepalivedSyncGroup[];
}

/** Parses a `vrrp_instance` block. If the instance has no VRID, adds an import note and returns undefined. */
export function parseInstance(
  statement: Statement,
  context: InstanceContext,
  notes: ImportNotes,
): KeepalivedInstance | undefined {
  const { globals, groups } = context;
  const { at } = statement;
  const name = statement.words[1] ?? '';
  const state = readInstanceBlock(statement, context, notes);
  const { vrid, isStrict } = state;
  if (vrid === undefined) {
    const invalid = statement.block?.findLast(({ words }) => words[0] === 'virtual_router_id');
    if (invalid === undefined) notes.add('lost', at, `vrrp_instance ${name}`, 'the instance has no virtual_router_id');
    else notes.add('lost', invalid.at, formatStatement(invalid), `vrrp_instance ${name} needs a number from 1 to 255`);
    return undefined;
  }
  const family = state.family ?? 4;
  const version = family === 6 ? 3 : (state.version?.number ?? globals.version);
  const trackers = selectTrackers(
    state,
    groups.find(({ members }) => members.includes(name)),
    context,
    notes,
  );
  reportDifferences(state, statement, version, notes);
  return {
    name,
    at,
    vrid,
    family,
    transport: state.peers.length > 0 ? 'unicast' : 'multicast',
    authentication: resolveAuthentication(
      state.authentication,
      { version, isStrict, isSigned: state.signing !== undefined },
      notes,
    ),
    signing: state.signing ?? null,
    trackers,
    syncInterface: state.syncInterface ?? null,
    interface: state.interface ?? null,
    priority: resolvePriority(state),
    vips: [...state.vips, ...state.excluded].map(({ address }) => address),
    source: state.source ?? null,
    peers: state.peers,
    shared: buildInstanceEntries(
      state,
      {
        at,
        vrid,
        family,
        version,
        multicastGroup: globals.multicastGroup[family],
        virtualInterface: claimVirtualInterface(state, vrid, family, context, notes),
      },
      trackers,
    ),
  };
}

function reportDifferences(
  state: InstanceState,
  { at, words: [, name] }: Statement,
  version: 2 | 3,
  notes: ImportNotes,
): void {
  const { family, isStrict } = state;
  if (family === 6 && state.version?.number === 2 && !isStrict)
    notes.add(
      'lost',
      state.version.at,
      'version 2',
      'IPv6 needs VRRP version 3, which a peer with version 2 does not accept',
    );
  if (state.delay !== undefined && state.isMaster && state.authentication?.type !== 'AH')
    notes.add('harmless', state.delay.at, 'preempt_delay', 'keepalived also ignores it with `state MASTER`');
  if (state.delay?.ms && state.isMaster === false && !isStrict && resolvePriority(state) === OWNER_PRIORITY)
    notes.add('lost', state.delay.at, 'preempt_delay', 'with priority 255, lvsctl takes over without a delay');
  if (family === 6 && state.peers.length === 0 && state.source !== undefined && !isLinkLocal(state.source))
    notes.add(
      'decide',
      at,
      `vrrp_instance ${name}`,
      `lvsctl sends IPv6 multicast from the link-local address, not from ${state.source}`,
    );
  if (dropsPacketsForVips(state, version)) notes.add('decide', at, `vrrp_instance ${name}`, STRICT_MODE_REASON);
}

function claimVirtualInterface(
  { vmac }: InstanceState,
  vrid: number,
  family: Family,
  { globals, virtualInterfaces }: InstanceContext,
  notes: ImportNotes,
): string | null {
  if (vmac === undefined) return null;
  const isTaken = vmac.name !== undefined && virtualInterfaces.has(vmac.name);
  if (isTaken)
    notes.add(
      'decide',
      vmac.at,
      `use_vmac ${vmac.name}`,
      'keepalived also ignores this name, because another instance has it',
    );
  const name =
    (isTaken ? undefined : vmac.name) ??
    chooseVirtualInterfaceName(globals.vmacPrefix ?? 'vrrp', vrid, family, virtualInterfaces);
  virtualInterfaces.add(name);
  return name;
}

/** Returns the trackers that have an effect in keepalived (vrrp_complete_instance, sync_group_tracking_init). */
function selectTrackers(
  state: InstanceState,
  group: KeepalivedSyncGroup | undefined,
  { owners }: InstanceContext,
  notes: ImportNotes,
): readonly KeepalivedTracker[] {
  const isPrimary = ({ kind, name }: KeepalivedTracker): boolean => kind === 'interfaces' && name === state.interface;
  for (const { at, name } of state.trackers.filter(isPrimary))
    notes.add('harmless', at, name, "keepalived also ignores the instance's own interface in track_interface");
  const listed = state.trackers.filter((tracker) => !isPrimary(tracker));
  const weighted = group?.allowsWeights === false ? removeWeights(listed, notes) : listed;
  const own = resolvePriority(state) === OWNER_PRIORITY ? removeOwnerWeights(weighted, notes) : weighted;
  if (group === undefined) return own;
  const hasOwner = group.members.some((member) => owners.has(member));
  const shared = group.trackers
    .filter((tracker) => !isPrimary(tracker) || state.keys['dont_track_primary'] !== undefined)
    .map((tracker) => (hasOwner && tracker.weight !== 0 ? { ...tracker, weight: 0, hasOwnWeight: true } : tracker));
  return mergeGroupTrackers(own, shared);
}

/** In strict mode, `accept` works only with VRRP version 3. The address owner always accepts packets (vrrp.c). */
function dropsPacketsForVips(state: InstanceState, version: 2 | 3): boolean {
  return state.isStrict && !(state.accepts && version === 3) && resolvePriority(state) !== OWNER_PRIORITY;
}

const STRICT_MODE_REASON =
  'in strict mode, keepalived adds firewall rules that drop packets for the VIPs; lvsctl accepts them';

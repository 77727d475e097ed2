/** Converts a `vrrp_instance NAME { … }` block (keepalived.conf(5), "VRRP instance(s)"). */
import { type Address, type Family, getFamily } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, type Origin } from '../../editable-yaml-tree.ts';
import { type HmacSettings, parseAuthHmac } from './auth-hmac-block.ts';
import { type Authentication, parseAuthentication, resolveAuthentication } from './authentication-block.ts';
import {
  getBlockStatements,
  isOn,
  parseAddressArgument,
  parseInteger,
  parseSecondsAsMs,
  readBlock,
} from './block-reader.ts';
import type { GlobalSettings } from './global-defs-block.ts';
import { createGarpHandlers } from './gratuitous-arp.ts';
import type { ImportNotes } from './import-notes.ts';
import { createNotifyHandlers, NotifyCommands } from './notify-commands.ts';
import { SKIPPED_IN_INSTANCE } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import type { KeepalivedSyncGroup } from './sync-group-block.ts';
import {
  createTrackHandlers,
  type KeepalivedTracker,
  removeOwnerWeights,
  removeWeights,
  type TrackerDefinitions,
} from './track-blocks.ts';
import { chooseVirtualInterfaceName, parseVirtualInterfaceName } from './use-vmac.ts';
import { parseVip, type VipContext } from './virtual-ipaddress.ts';
import { parseRoute } from './virtual-routes.ts';
import { buildInstanceEntries, type InstanceState, OWNER_PRIORITY, resolvePriority } from './vrrp-instance-entries.ts';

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
  readonly trackedScripts: readonly string[];
  /** The `lvs_sync_daemon_interface` statement. */
  readonly syncInterface: Statement | null;
  /** The topology entries that must be the same on all directors. */
  readonly shared: readonly Entry[];
}

/** The other blocks of the file that affect an instance. */
export interface InstanceContext extends TrackerDefinitions {
  readonly globals: GlobalSettings;
  /** The names of the virtual MAC interfaces of the earlier instances. `parseInstance` adds to them. */
  readonly virtualInterfaces: Set<string>;
  readonly groups: readonly KeepalivedSyncGroup[];
  readonly addresses: VipContext['addresses'];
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
  const [first] = state.vips;
  if (vrid === undefined) {
    notes.add('lost', at, `vrrp_instance ${name}`, 'the instance has no virtual_router_id');
    return undefined;
  }
  const family = first === undefined ? 4 : getFamily(first.address);
  const version = family === 6 ? 3 : (state.version?.number ?? globals.version);
  const trackers = addGroupTrackers(
    resolvePriority(state) === OWNER_PRIORITY ? removeOwnerWeights(state.trackers, notes) : state.trackers,
    groups.find(({ members }) => members.includes(name)),
    notes,
  );
  if (state.delay !== undefined && state.isMaster && state.authentication?.type !== 'AH')
    notes.add('harmless', state.delay.at, 'preempt_delay', 'keepalived also ignores it with `state MASTER`');
  if (dropsPacketsForVips(state, version)) notes.add('decide', at, `vrrp_instance ${name}`, STRICT_MODE_REASON);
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
    trackedScripts: trackers.filter(({ kind }) => kind === 'scripts').map((tracker) => tracker.name),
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
        virtualInterface: claimVirtualInterface(state, vrid, family, context),
      },
      trackers,
    ),
  };
}

function claimVirtualInterface(
  { vmac }: InstanceState,
  vrid: number,
  family: Family,
  { globals, virtualInterfaces }: InstanceContext,
): string | null {
  if (vmac === undefined) return null;
  const name = vmac.name ?? chooseVirtualInterfaceName(globals.vmacPrefix, vrid, family, virtualInterfaces);
  virtualInterfaces.add(name);
  return name;
}

function addGroupTrackers(
  own: readonly KeepalivedTracker[],
  group: KeepalivedSyncGroup | undefined,
  notes: ImportNotes,
): readonly KeepalivedTracker[] {
  if (group === undefined) return own;
  return [...(group.allowsWeights ? own : removeWeights(own, notes)), ...group.trackers];
}

/** In strict mode, `accept` works only with VRRP version 3. The address owner always accepts packets (vrrp.c). */
function dropsPacketsForVips(state: InstanceState, version: 2 | 3): boolean {
  return state.isStrict && !(state.accepts && version === 3) && resolvePriority(state) !== OWNER_PRIORITY;
}

const STRICT_MODE_REASON =
  'in strict mode, keepalived adds firewall rules that drop packets for the VIPs; lvsctl accepts them';

function readInstanceBlock(
  statement: Statement,
  { globals, scripts, processes, addresses }: InstanceContext,
  notes: ImportNotes,
): InstanceState {
  const { garp, isStrict, plainChecksum, scriptUser } = globals;
  // The interface may be set after the VIPs.
  const interfaceName = getBlockStatements(statement).findLast(({ words }) => words[0] === 'interface')?.words[1];
  const commands = new NotifyCommands(scriptUser, notes);
  const state: InstanceState = {
    vips: [],
    excluded: [],
    routes: [],
    peers: [],
    trackers: [],
    commands,
    garp,
    isStrict,
    plainChecksum,
  };
  const handlers = {
    ...createHandlers(state, { interface: interfaceName, addresses }, notes),
    ...createTrackHandlers(state.trackers, { scripts, processes }, notes),
    ...createNotifyHandlers(commands),
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_INSTANCE, notes);
  return state;
}

function explainIgnoredVip(address: Address, { vips }: InstanceState): string | undefined {
  if (vips.some((vip) => vip.address === address)) return 'the address is listed twice; only the first line is used';
  return getFamily(vips[0]?.address ?? address) === getFamily(address)
    ? undefined
    : 'keepalived also ignores a VIP of the other address family; to use it, list it in `extra_vips`';
}

function createHandlers(state: InstanceState, vipContext: VipContext, notes: ImportNotes) {
  const set = <Key extends keyof InstanceState>(key: Key, value: InstanceState[Key] | undefined): void => {
    if (value !== undefined) state[key] = value;
  };
  const forEachVip = (make: (address: Draft, of: Address, at: Origin) => void) => (statement: Statement) => {
    for (const line of getBlockStatements(statement)) {
      const vip = parseVip(line, vipContext, notes);
      if (vip !== undefined) make(vip.draft, vip.address, line.at);
    }
  };
  return {
    state: ({ words }: Statement) => set('isMaster', words[1] === 'MASTER'),
    interface: ({ words }: Statement) => set('interface', words[1]),
    virtual_router_id: (statement: Statement) => set('vrid', parseInteger(statement, notes)),
    priority: (statement: Statement) => set('priority', parseInteger(statement, notes)),
    version: (statement: Statement) => {
      const number = parseInteger(statement, notes);
      if (number === 2 || number === 3) state.version = { at: statement.at, number };
    },
    advert_int: (statement: Statement) => {
      const ms = parseSecondsAsMs(statement, notes);
      if (ms !== undefined && ms > 0) state.interval = { at: statement.at, ms };
    },
    authentication: (statement: Statement) => set('authentication', parseAuthentication(statement, notes)),
    strict_mode: (statement: Statement) => set('isStrict', isOn(statement)),
    accept: () => set('accepts', true),
    lvs_sync_daemon_interface: (statement: Statement) => set('syncInterface', statement),
    auth_hmac: (statement: Statement) => set('signing', parseAuthHmac(statement, notes)),
    unicast_src_ip: (statement: Statement) => set('source', parseAddressArgument(statement, notes)),
    mcast_src_ip: (statement: Statement) => set('source', parseAddressArgument(statement, notes)),
    mcast_dst_ip: (statement: Statement) => {
      const address = parseAddressArgument(statement, notes);
      if (address !== undefined) state.group = entry('multicast_group', address, statement.at);
    },
    unicast_peer: (statement: Statement) => {
      for (const line of getBlockStatements(statement)) {
        const address = parseAddressArgument(line, notes, 0);
        if (address !== undefined) state.peers.push(address);
        if (line.words.length > 1)
          notes.add('lost', line.at, formatStatement(line), 'lvsctl does not check the TTL of unicast peers');
      }
    },
    virtual_ipaddress: forEachVip((draft, address, at) => {
      const reason = explainIgnoredVip(address, state);
      if (reason === undefined) state.vips.push({ draft, address, at });
      else notes.add('decide', at, address, reason);
    }),
    virtual_ipaddress_excluded: forEachVip((draft, address, at) => state.excluded.push({ draft, address, at })),
    virtual_routes: (statement: Statement) => {
      state.routes.push(...getBlockStatements(statement).flatMap((line) => parseRoute(line, notes) ?? []));
    },
    dont_track_primary: ({ at }: Statement) => set('dontTrackPrimary', at),
    nopreempt: ({ at }: Statement) => set('nopreempt', at),
    preempt: () => {
      delete state.nopreempt;
    },
    preempt_delay: (statement: Statement) => {
      const ms = parseSecondsAsMs(statement, notes);
      if (ms !== undefined) state.delay = { at: statement.at, ms };
    },
    v3_checksum_as_v2: (statement: Statement) => set('plainChecksum', isOn(statement) ? statement : null),
    use_vmac: (statement: Statement) =>
      set('vmac', { at: statement.at, name: parseVirtualInterfaceName(statement, notes) }),
    vmac_xmit_base: ({ at }: Statement) => set('isSentFromBase', at),
    ...createGarpHandlers(
      'garp_',
      () => state.garp,
      (garp) => set('garp', garp),
      notes,
    ),
  };
}

/** Converts a `vrrp_instance NAME { … }` block (keepalived.conf(5), "VRRP instance(s)"). */
import { type Address, type Family, getFamily } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, type Item, map, type Origin } from '../../editable-yaml-tree.ts';
import { type HmacSettings, parseAuthHmac } from './auth-hmac-block.ts';
import {
  formatDuration,
  formatStatement,
  getBlockStatements,
  isOn,
  parseAddressArgument,
  parseInteger,
  parseSecondsAsMs,
  readBlock,
} from './block-reader.ts';
import { buildGarpEntry, createGarpHandlers, type GarpSettings } from './gratuitous-arp.ts';
import type { ImportNotes } from './import-notes.ts';
import { buildNotifyEntry, createNotifyHandlers, type NotifyState } from './notify-commands.ts';
import { SKIPPED_IN_INSTANCE } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';
import { createTrackHandlers } from './track-blocks.ts';
import { parseVip } from './virtual-ipaddress.ts';

export interface KeepalivedInstance {
  readonly name: string;
  readonly at: Origin;
  readonly vrid: number;
  readonly family: Family;
  readonly interface: string | null;
  readonly priority: number;
  readonly transport: 'unicast' | 'multicast';
  readonly source: Address | null;
  readonly peers: readonly Address[];
  /** The password for VRRP authentication, which exists only in VRRP version 2. */
  readonly pass: { readonly at: Origin; readonly text: string } | null;
  readonly signing: HmacSettings | null;
  /** The topology entries that must be the same on all directors. */
  readonly shared: readonly Entry[];
}

/** The defaults that `global_defs` sets for all instances. */
export interface InstanceDefaults {
  readonly version: 2 | 3;
  readonly group: { readonly 4: Entry | null; readonly 6: Entry | null };
  readonly garp: GarpSettings;
}

interface InstanceState {
  readonly vips: { readonly at: Origin; readonly draft: Draft; readonly address: Address }[];
  readonly excluded: { readonly at: Origin; readonly draft: Draft }[];
  readonly peers: Address[];
  readonly tracked: Map<string, Entry[]>;
  readonly notified: NotifyState;
  garp: GarpSettings;
  interface?: string;
  vrid?: number;
  priority?: number;
  isMaster?: boolean;
  version?: { readonly at: Origin; readonly number: 2 | 3 };
  interval?: { readonly at: Origin; readonly ms: number };
  source?: Address;
  isUnicast?: boolean;
  group?: Entry | null;
  pass?: { readonly at: Origin; readonly text: string };
  nopreempt?: Origin;
  delay?: { readonly at: Origin; readonly ms: number };
  isPlain?: Origin;
  vmac?: Origin;
  isSentFromBase?: Origin;
  signing?: HmacSettings;
}

/** Parses a `vrrp_instance` block. If the instance has no VRID or no VIP, adds an import note and returns undefined. */
export function parseInstance(
  statement: Statement,
  defaults: InstanceDefaults,
  notes: ImportNotes,
): KeepalivedInstance | undefined {
  const { at } = statement;
  const name = statement.words[1] ?? '';
  const state: InstanceState = {
    vips: [],
    excluded: [],
    peers: [],
    tracked: new Map(),
    notified: { commands: new Map(), user: null },
    garp: defaults.garp,
  };
  readBlock(getBlockStatements(statement), createHandlers(state, notes), SKIPPED_IN_INSTANCE, notes);
  const { vrid, vips } = state;
  const [first] = vips;
  if (vrid === undefined || first === undefined) {
    const lacking = vrid === undefined ? 'virtual_router_id' : 'virtual_ipaddress';
    notes.add('lost', at, `vrrp_instance ${name}`, `the instance has no ${lacking}`);
    return undefined;
  }
  const family = getFamily(first.address);
  const transport = state.isUnicast ? 'unicast' : 'multicast';
  const version = resolveVersion(state, family, defaults, notes);
  return {
    name,
    at,
    vrid,
    family,
    transport,
    pass: version === 2 ? (state.pass ?? null) : null,
    signing: state.signing ?? null,
    interface: state.interface ?? null,
    priority: resolvePriority(state),
    source: state.source ?? null,
    peers: state.peers,
    shared: [
      entry('vrid', vrid, at),
      ...includeIf(version === 2, entry('version', 2, state.version?.at ?? at)),
      ...buildVipEntries(state),
      ...buildIntervalEntry(state),
      ...(transport === 'multicast' ? buildMulticastEntries(state, defaults.group[family], at) : []),
      ...(version === 3 && family === 4 ? buildChecksumEntry(state) : []),
      ...buildPreemptEntries(state, at),
      ...buildVirtualMacEntry(state),
      ...buildGarpEntry(state.garp),
      ...buildTrackEntry(state),
      ...buildNotifyEntry(state.notified),
    ],
  };
}

function includeIf(condition: boolean, part: Entry): Entry[] {
  return condition ? [part] : [];
}

function buildVipEntries({ vips, excluded }: InstanceState): Entry[] {
  return [
    entry('vips', list(vips), vips[0]?.at),
    ...includeIf(excluded.length > 0, entry('extra_vips', list(excluded), excluded[0]?.at)),
  ];
}

function buildIntervalEntry({ interval }: InstanceState): Entry[] {
  return interval === undefined ? [] : [entry('advert_interval', formatDuration(interval.ms), interval.at)];
}

function buildVirtualMacEntry({ vmac, isSentFromBase }: InstanceState): Entry[] {
  if (vmac === undefined) return [];
  const base = isSentFromBase === undefined ? null : entry('transmit_from', 'base', isSentFromBase);
  return [entry('virtual_mac', map(entry('enabled', true, vmac), base), vmac)];
}

function buildChecksumEntry({ isPlain }: InstanceState): Entry[] {
  return isPlain === undefined ? [] : [entry('checksum', 'plain', isPlain)];
}

function buildMulticastEntries(state: InstanceState, defaultGroup: Entry | null, at: Origin): Entry[] {
  const group = state.group ?? defaultGroup;
  return [entry('transport', 'multicast', at), ...(group === null ? [] : [group])];
}

function resolveVersion(state: InstanceState, family: Family, defaults: InstanceDefaults, notes: ImportNotes): 2 | 3 {
  const version = family === 6 ? 3 : (state.version?.number ?? defaults.version);
  if (state.pass !== undefined && version === 3)
    notes.add(
      'harmless',
      state.pass.at,
      'authentication',
      'VRRP version 3 has no password authentication, so keepalived ignores it too',
    );
  return version;
}

/**
 * Returns the priority of the instance. In keepalived, `state MASTER` without a priority means 255, which is the
 * priority of the address owner (vrrp.c).
 */
function resolvePriority({ priority, isMaster }: InstanceState): number {
  return priority ?? (isMaster ? 255 : 100);
}

function list(items: readonly Item[]): Draft {
  return { kind: 'list', items };
}

function buildTrackEntry({ tracked }: InstanceState): Entry[] {
  const kinds = [...tracked].map(([kind, items]) => entry(kind, list(items), items[0]?.at ?? null));
  return kinds.length === 0 ? [] : [entry('track', map(...kinds), kinds[0]?.at ?? null)];
}

/**
 * Builds the preemption settings. In keepalived, `state MASTER` overrides nopreempt and preempt_delay (vrrp.c). The
 * address owner always preempts, so no setting is written for it.
 */
function buildPreemptEntries(state: InstanceState, at: Origin): Entry[] {
  const { nopreempt, isMaster, delay } = state;
  if (resolvePriority(state) === 255 || (nopreempt !== undefined && !isMaster)) return [];
  const waits = delay !== undefined && !isMaster && delay.ms > 0;
  return [
    entry('preempt', true, at, PREEMPT_COMMENT),
    ...(waits ? [entry('preempt_delay', formatDuration(delay.ms), delay.at)] : []),
  ];
}

const PREEMPT_COMMENT =
  'DECIDE: true behaves like keepalived without the nopreempt option. The default, false, avoids dropping connections when a director returns.';

function createHandlers(state: InstanceState, notes: ImportNotes) {
  const set = <Key extends keyof InstanceState>(key: Key, value: InstanceState[Key] | undefined): void => {
    if (value !== undefined) state[key] = value;
  };
  const forEachVip = (make: (address: Draft, of: Address, at: Origin) => void) => (statement: Statement) => {
    for (const line of getBlockStatements(statement)) {
      const vip = parseVip(line, notes);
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
      if (ms !== undefined) state.interval = { at: statement.at, ms };
    },
    authentication: (statement: Statement) => parseAuthentication(statement, state, notes),
    auth_hmac: (statement: Statement) => set('signing', parseAuthHmac(statement, notes)),
    unicast_src_ip: (statement: Statement) => set('source', parseAddressArgument(statement, notes)),
    mcast_src_ip: (statement: Statement) => set('source', parseAddressArgument(statement, notes)),
    mcast_dst_ip: (statement: Statement) => {
      const address = parseAddressArgument(statement, notes);
      if (address !== undefined) state.group = entry('multicast_group', address, statement.at);
    },
    unicast_peer: (statement: Statement) => {
      state.isUnicast = true;
      for (const line of getBlockStatements(statement)) {
        const address = parseAddressArgument(line, notes, 0);
        if (address !== undefined) state.peers.push(address);
        if (line.words.length > 1)
          notes.add('lost', line.at, formatStatement(line), 'lvsctl does not check the TTL of unicast peers');
      }
    },
    virtual_ipaddress: forEachVip((draft, address, at) => state.vips.push({ draft, address, at })),
    virtual_ipaddress_excluded: forEachVip((draft, _address, at) => state.excluded.push({ draft, at })),
    nopreempt: ({ at }: Statement) => set('nopreempt', at),
    preempt: () => {
      delete state.nopreempt;
    },
    preempt_delay: (statement: Statement) => {
      const ms = parseSecondsAsMs(statement, notes);
      if (ms !== undefined) state.delay = { at: statement.at, ms };
    },
    v3_checksum_as_v2: (statement: Statement) => {
      if (isOn(statement)) state.isPlain = statement.at;
    },
    use_vmac: ({ at }: Statement) => set('vmac', at),
    vmac_xmit_base: ({ at }: Statement) => set('isSentFromBase', at),
    ...createGarpHandlers(
      'garp_',
      () => state.garp,
      (garp) => set('garp', garp),
      notes,
    ),
    ...createTrackHandlers(state.tracked, notes),
    ...createNotifyHandlers(state.notified, notes),
  };
}

function parseAuthentication(statement: Statement, state: InstanceState, notes: ImportNotes): void {
  let kind = 'PASS';
  let pass: string | undefined;
  for (const line of getBlockStatements(statement)) {
    if (line.words[0] === 'auth_type') kind = (line.words[1] ?? '').toUpperCase();
    else if (line.words[0] === 'auth_pass') pass = line.words[1];
    else notes.add('lost', line.at, formatStatement(line).replace(/ .*/, ''), 'not supported by lvsctl');
  }
  const { at } = statement;
  if (kind !== 'PASS') {
    notes.add(
      'lost',
      at,
      `auth_type ${kind}`,
      'lvsctl supports only auth_type PASS; change it on both directors first',
    );
  } else if (pass !== undefined) {
    // keepalived truncates the password to 8 bytes with a warning (vrrp_parser.c).
    state.pass = { at, text: new TextDecoder().decode(new TextEncoder().encode(pass).subarray(0, 8)) };
  }
}

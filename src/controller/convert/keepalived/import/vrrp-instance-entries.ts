/** Builds the topology entries of a VRRP instance from the settings that keepalived really uses. */
import type { Address, Family } from '../../../../model/address.ts';
import { getDefaultVirtualInterfaceName } from '../../../../model/config/virtual-mac.ts';
import { type Draft, type Entry, entry, type Item, map, type Origin } from '../../editable-yaml-tree.ts';
import type { HmacSettings } from './auth-hmac-block.ts';
import type { Authentication } from './authentication-block.ts';
import { escapeSecretSyntax, formatDuration } from './block-reader.ts';
import { buildGarpEntry, type GarpSettings } from './gratuitous-arp.ts';
import type { NotifyCommands } from './notify-commands.ts';
import type { Statement } from './statement-parser.ts';
import { buildTrackEntry, type KeepalivedTracker } from './track-blocks.ts';

/** The statements of a `vrrp_instance` block, as they are read. */
export interface InstanceState {
  readonly vips: { readonly at: Origin; readonly draft: Draft; readonly address: Address }[];
  readonly excluded: { readonly at: Origin; readonly draft: Draft; readonly address: Address }[];
  readonly routes: Item[];
  readonly peers: Address[];
  readonly trackers: KeepalivedTracker[];
  readonly commands: NotifyCommands;
  isStrict: boolean;
  /** The family of the first address in the block. keepalived ignores addresses of the other family. */
  family?: Family;
  answersLowerPriority: boolean;
  accepts?: boolean;
  syncInterface?: Statement;
  garp: GarpSettings;
  interface?: string;
  vrid?: number;
  priority?: number;
  isMaster?: boolean;
  version?: { readonly at: Origin; readonly number: 2 | 3 };
  interval?: { readonly at: Origin; readonly ms: number };
  source?: Address;
  group?: Entry | null;
  /** The statements of all `authentication` blocks. */
  readonly authenticationBlocks: Statement[];
  authentication?: Authentication | undefined;
  nopreempt?: Origin;
  delay?: { readonly at: Origin; readonly ms: number };
  plainChecksum: Statement | null;
  dontTrackPrimary?: Origin;
  vmac?: { readonly at: Origin; readonly name: string | undefined };
  isSentFromBase?: Origin;
  signing?: HmacSettings;
}

interface InstanceIdentity {
  readonly at: Origin;
  readonly vrid: number;
  readonly family: Family;
  readonly version: 2 | 3;
  /** The multicast group that `global_defs` sets. */
  readonly multicastGroup: Entry | null;
  /** The name that keepalived gives the virtual MAC interface, or null. */
  readonly virtualInterface: string | null;
}

export const OWNER_PRIORITY = 255;

/** Returns the entries that must be the same on all directors. */
export function buildInstanceEntries(
  state: InstanceState,
  { at, vrid, family, version, multicastGroup, virtualInterface }: InstanceIdentity,
  trackers: readonly KeepalivedTracker[],
): Entry[] {
  return [
    entry('vrid', vrid, at),
    ...includeIf(version === 2 || state.vips.length === 0, entry('version', version, state.version?.at ?? at)),
    ...buildVipEntries(state, at),
    ...includeIf(state.routes.length > 0, entry('routes', list(state.routes), state.routes[0]?.at)),
    ...buildIntervalEntry(state, version),
    ...(state.peers.length === 0 ? buildMulticastEntries(state, multicastGroup, at) : []),
    ...(version === 3 && family === 4 ? buildChecksumEntry(state) : []),
    ...buildPreemptEntries(state, version, at),
    ...buildVirtualMacEntry(
      state,
      virtualInterface === getDefaultVirtualInterfaceName(family, vrid) ? null : virtualInterface,
    ),
    ...includeIf(state.dontTrackPrimary !== undefined, entry('dont_track_primary', true, state.dontTrackPrimary)),
    ...buildGarpEntry(state.garp, state.isStrict),
    ...includeIf(state.isStrict || !state.answersLowerPriority, entry('answer_lower_priority', false, at)),
    ...buildTrackEntry(trackers),
    ...state.commands.buildEntry(),
  ];
}

function includeIf(condition: boolean, part: Entry): Entry[] {
  return condition ? [part] : [];
}

function buildVipEntries({ vips, excluded }: InstanceState, at: Origin): Entry[] {
  return [
    entry('vips', list(vips), vips[0]?.at ?? at),
    ...includeIf(excluded.length > 0, entry('extra_vips', list(excluded), excluded[0]?.at)),
  ];
}

/** The advertisement interval has a fixed unit and a maximum in each VRRP version. keepalived rounds to these. */
const INTERVAL_LIMITS = { 2: { unitMs: 1000, maxMs: 255_000 }, 3: { unitMs: 10, maxMs: 40_950 } } as const;

function buildIntervalEntry({ interval }: InstanceState, version: 2 | 3): Entry[] {
  if (interval === undefined) return [];
  const { unitMs, maxMs } = INTERVAL_LIMITS[version];
  const ms = Math.min(maxMs, Math.max(1, Math.round(interval.ms / unitMs)) * unitMs);
  return [entry('advert_interval', formatDuration(ms), interval.at)];
}

function buildVirtualMacEntry({ vmac, isSentFromBase }: InstanceState, name: string | null): Entry[] {
  if (vmac === undefined) return [];
  const base = isSentFromBase === undefined ? null : entry('transmit_from', 'base', isSentFromBase);
  const named = name === null ? null : entry('name', escapeSecretSyntax(name), vmac.at);
  return [entry('virtual_mac', map(entry('enabled', true, vmac.at), named, base), vmac.at)];
}

function buildChecksumEntry({ plainChecksum }: InstanceState): Entry[] {
  return plainChecksum === null ? [] : [entry('checksum', 'plain', plainChecksum.at)];
}

function buildMulticastEntries(state: InstanceState, defaultGroup: Entry | null, at: Origin): Entry[] {
  const group = state.group ?? defaultGroup;
  return [entry('transport', 'multicast', at), ...(group === null ? [] : [group])];
}

/**
 * Returns the priority of the instance. In keepalived, `state MASTER` without a priority means 255, which is the
 * priority of the address owner (vrrp.c).
 */
export function resolvePriority({ priority, isMaster }: InstanceState): number {
  return priority ?? (isMaster ? OWNER_PRIORITY : 100);
}

function list(items: readonly Item[]): Draft {
  return { kind: 'list', items };
}

/**
 * Builds the preemption settings. In keepalived, `state MASTER` overrides nopreempt and preempt_delay. Strict mode
 * ignores `state MASTER` and preempt_delay, and AH authentication ignores `state MASTER` (vrrp.c). The
 * address owner always preempts, so it needs no setting.
 */
function buildPreemptEntries(state: InstanceState, version: 2 | 3, at: Origin): Entry[] {
  const { nopreempt, isStrict, delay } = state;
  // keepalived starts as BACKUP in strict mode and with AH. Version 3 has no authentication.
  const isMaster = state.isMaster && !isStrict && !(version === 2 && state.authentication?.type === 'AH');
  if (resolvePriority(state) === OWNER_PRIORITY || (nopreempt !== undefined && !isMaster)) return [];
  const waits = delay !== undefined && !isMaster && !isStrict && delay.ms > 0;
  return [
    entry('preempt', true, at, PREEMPT_COMMENT),
    ...(waits ? [entry('preempt_delay', formatDuration(delay.ms), delay.at)] : []),
  ];
}

const PREEMPT_COMMENT =
  'DECIDE: keepalived preempts, because only `state BACKUP` with `nopreempt` prevents that.\nThe default, false, avoids dropping connections when a director returns.';

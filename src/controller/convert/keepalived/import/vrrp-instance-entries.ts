/** Builds the topology entries of a VRRP instance from the settings that keepalived really uses. */

import type { Address, Family } from '../../../../model/address.ts';
import { formatDuration } from '../../../../model/config/duration.ts';
import { INSTANCE_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { getDefaultVirtualInterfaceName } from '../../../../model/config/virtual-mac.ts';
import {
  type Draft,
  type Entry,
  entry,
  type Item,
  list,
  map,
  type Origin,
  toPlainValue,
} from '../../editable-yaml-tree.ts';
import type { HmacSettings } from './auth-hmac-block.ts';
import type { Authentication } from './authentication-block.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import { type KeyEntries, nestEntries, raiseZero } from './key-reader.ts';
import type { NotifyCommands } from './notify-commands.ts';
import type { Statement } from './statement-parser.ts';
import { buildTrackEntry, type KeepalivedTracker } from './track-blocks.ts';

/** The statements of a `vrrp_instance` block, as they are read. */
export interface InstanceState {
  readonly vips: { readonly at: Origin; readonly draft: Draft; readonly address: Address }[];
  readonly excluded: { readonly at: Origin; readonly draft: Draft; readonly address: Address }[];
  /** The words in the place of a VIP that are not an address, such as `MY_VIP`. */
  readonly placeholders: Item[];
  readonly routes: Item[];
  readonly peers: Address[];
  readonly trackers: KeepalivedTracker[];
  readonly commands: NotifyCommands;
  isStrict: boolean;
  /** The family of the first address in the block. keepalived ignores addresses of the other family. */
  family?: Family;
  accepts?: boolean;
  syncInterface?: Statement;
  readonly keys: KeyEntries;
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
    ...nestEntries(INSTANCE_KEYWORDS, completeKeys(state, at)),
    ...buildTrackEntry(trackers),
    ...state.commands.buildEntry(),
  ];
}

/** Adds the settings for gratuitous ARP that keepalived derives from others (vrrp.c). */
function completeKeys({ keys, isStrict }: InstanceState, at: Origin): KeyEntries {
  const { 'garp.count': count, 'garp.refresh_count': refreshCount, 'garp.again_after': delay } = keys;
  const hasSecondRound = delay === undefined || toPlainValue(delay.draft) !== '0s';
  return {
    // By default, keepalived does not repeat gratuitous ARP periodically.
    'garp.refresh': entry('refresh', '0s'),
    ...keys,
    'garp.count': count && raiseZero(count),
    'garp.again': hasSecondRound ? count && raiseZero(count) : entry('again', 0),
    'garp.refresh_count': refreshCount && raiseZero(refreshCount),
    // In strict mode, keepalived ignores an advertisement with a lower priority.
    ...(isStrict && {
      'garp.lower_priority.count': entry('count', 0),
      'garp.lower_priority.after': entry('after', '0s'),
      answer_lower_priority: entry('answer_lower_priority', false, at),
    }),
  };
}

function includeIf(condition: boolean, part: Entry): Entry[] {
  return condition ? [part] : [];
}

/** An instance that has only placeholders keeps them, so that the topology is invalid until the user replaces them. */
function buildVipEntries({ vips, excluded, placeholders }: InstanceState, at: Origin): Entry[] {
  return [
    entry('vips', list(vips.length > 0 ? vips : placeholders), vips[0]?.at ?? at),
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

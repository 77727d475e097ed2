/** Builds the lines that show the VRRP roles, announced and external VIPs, and connection sync above a table. Does no I/O. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { findExternalVipHolders, listExternalVips } from '../../../model/status/external-vips.ts';
import { getStaleAge } from '../data/live-cluster-state.ts';
import { limitLines, measureSegments, type Segment } from '../layout/panel.ts';
import { getTextWidth, truncate } from '../layout/text-width.ts';
import type { ViewContext } from '../views/view-interface.ts';
import { getVrrpStateCell } from '../views/vrrp-view.ts';
import { buildAnnouncementLines } from './announcement-lines.ts';

/** @param maxLines - the limit for the instances, and for each other kind of VIP */
export function buildRoleLines(context: ViewContext, width: number, maxLines: number): Segment[][] {
  const limit = (lines: readonly Segment[][], rest: string): Segment[][] =>
    limitLines<Segment[]>(lines, maxLines, (count) => [{ text: `${count} more ${rest}`, tone: 'dim' }]);
  return [
    ...limit(buildInstanceLines(context, width), 'instances (press 4)'),
    ...limit(
      buildAnnouncementLines(context, width).map(({ segments }) => segments),
      'announcements (press 9)',
    ),
    ...limit(buildExternalVipLines(context), 'external VIPs'),
    ...buildFittingSyncLine(context, width),
  ];
}

/**
 * Builds one line per VRRP instance, such as `public  10.77.1.100  lb1 ● MASTER 110  lb2 ○ BACKUP 100`. If a
 * line is too long, the addresses are truncated first and the roles last.
 */
function buildInstanceLines(
  { cluster: { directors }, nowMs, everyMs, symbols }: ViewContext,
  width: number,
): Segment[][] {
  const names = new Set(directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []));
  return [...names].map((name) => {
    const on = directors.map((director) => ({
      director,
      instance: director.state?.vrrp.instances.find((instance) => instance.name === name),
    }));
    const vips = on.find(({ instance }) => instance !== undefined)?.instance?.vips ?? [];
    const roles = on.flatMap(({ director, instance }): Segment[] => {
      if (instance === undefined && director.state !== null) return [];
      const { text, tone } = getVrrpStateCell(instance?.state, getStaleAge(director, nowMs, everyMs) !== null, symbols);
      return [{ text: `${director.name} ${text}${instance === undefined ? '' : ` ${instance.priority}`}`, tone }];
    });
    const addresses = vips.length > 2 ? `${vips[0]} and ${vips.length - 1} more` : vips.join(' ');
    const room = width - getTextWidth([name, '', ...roles.map(({ text }) => text)].join('  '));
    return [{ text: name, tone: 'plain' }, { text: truncate(addresses, room, symbols.more), tone: 'plain' }, ...roles];
  });
}

/** Builds one line per external VIP, such as `external  10.77.1.120  lb1 ● eth1`. */
export function buildExternalVipLines({ cluster: { directors }, nowMs, everyMs, symbols }: ViewContext): Segment[][] {
  const current = directors.filter((director) => getStaleAge(director, nowMs, everyMs) === null);
  return listExternalVips(directors.map(({ state }) => state)).map((vip) => {
    const holders = findExternalVipHolders(
      current.map(({ state }) => state),
      vip,
    ).map((holder): Segment => ({ text: `${holder.director} ${symbols.master} ${holder.interface}`, tone: 'good' }));
    const missing: Segment = { text: `${symbols.fault} on no reachable director`, tone: 'bad' };
    return [{ text: `external  ${vip}`, tone: 'plain' }, ...(holders.length > 0 ? holders : [missing])];
  });
}

/**
 * Builds the line for IPVS connection sync, such as `sync  eth2  lb1 ● sends and receives  lb2 ✗ only receives`. Returns
 * no line if no director uses connection sync.
 */
export function buildSyncLine(
  { cluster: { directors }, nowMs, everyMs, symbols }: ViewContext,
  { isShort = false } = {},
): Segment[][] {
  const on = directors.flatMap((director) => {
    const sync = director.state?.sync;
    return sync === undefined ? [] : [{ director, sync }];
  });
  if (on.length === 0) return [];
  const interfaces = [...new Set(on.map(({ sync }) => sync.interface))].join('/');
  const segments = on.map(({ director, sync }): Segment => {
    const isBidirectional = sync.sends && sync.hears && !sync.unheard?.length;
    const text = isShort && isBidirectional ? 'ok' : formatSyncState(sync);
    if (getStaleAge(director, nowMs, everyMs) !== null)
      return { text: `${director.name} ${symbols.unknown} ${text}?`, tone: 'attention' };
    return {
      text: `${director.name} ${isBidirectional ? symbols.master : symbols.fault} ${text}`,
      tone: isBidirectional ? 'plain' : 'bad',
    };
  });
  return [[{ text: 'sync', tone: 'plain' }, { text: isShort ? '' : interfaces, tone: 'plain' }, ...segments]];
}

export function buildFittingSyncLine(context: ViewContext, width: number): Segment[][] {
  const full = buildSyncLine(context);
  return full.every((line) => measureSegments(line) <= width) ? full : buildSyncLine(context, { isShort: true });
}

function formatSyncState({ sends, hears, unheard = [] }: NonNullable<AgentState['sync']>): string {
  if (sends && hears) return unheard.length > 0 ? `misses ${unheard.join(', ')}` : 'sends and receives';
  return sends ? 'only sends' : hears ? 'only receives' : 'off';
}

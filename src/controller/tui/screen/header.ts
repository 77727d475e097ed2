/**
 * Renders the header above every view: cluster name, director connectivity, VRRP roles, connection sync and alarms.
 * Does no I/O.
 */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { findExternalVipHolders, listExternalVips } from '../../../model/status/external-vips.ts';
import { getStaleAge, type LiveDirector, listClusterAlarms } from '../data/live-cluster-state.ts';
import { getTextWidth, toSafeLine, truncate } from '../layout/text-width.ts';
import type { Tone } from '../layout/theme.ts';
import { formatAge, formatTime } from '../layout/value-format.ts';
import { getViewContext, type Model } from '../state/screen-model.ts';
import type { ViewContext } from '../views/view-interface.ts';
import { getVrrpStateCell } from '../views/vrrp-view.ts';

interface Segment {
  readonly text: string;
  readonly tone: Tone;
}

export function renderHeader(model: Model, width: number, rows: number): string[] {
  const context = getViewContext(model);
  const alarms = listClusterAlarms(context.cluster, context.nowMs, context.everyMs);
  const maxLines = Math.max(1, Math.floor(rows / 6));
  const instances = buildInstanceLines(context, width);
  const lines = [
    buildTitleLine(model, context),
    ...truncateLines(instances, maxLines, (left) => [{ text: `${left} more instances (press 4)`, tone: 'dim' }]),
    ...truncateLines(buildExternalVipLines(context), maxLines, (left) => [
      { text: `${left} more external VIPs`, tone: 'dim' },
    ]),
    ...buildSyncLine(context),
    ...truncateLines(
      alarms.map((alarm) => [{ text: `${context.symbols.alarm} ${alarm}`, tone: 'bad' } as Segment]),
      maxLines,
      (left) => [{ text: `${context.symbols.alarm} ${left} more alarms (press a to see all)`, tone: 'bad' }],
    ),
  ];
  return lines.map((segments) => renderSegments(segments, width, model));
}

function buildTitleLine({ ui, isReadonly }: Model, context: ViewContext): Segment[] {
  const { cluster, everyMs } = context;
  const newest = Math.max(0, ...cluster.directors.map(({ state }) => state?.at ?? 0));
  return [
    { text: cluster.name, tone: 'strong' },
    ...(ui.frozen === null ? [] : [{ text: 'PAUSED (p resumes)', tone: 'attention' } as const]),
    ...cluster.directors.map((director) => buildDirectorSegment(director, context)),
    { text: newest === 0 ? '' : `${formatTime(newest)} UTC`, tone: 'plain' },
    { text: `every ${everyMs / 1000}s`, tone: 'dim' },
    ...(isReadonly ? [{ text: 'read-only', tone: 'dim' } as const] : []),
  ];
}

/**
 * Builds the header text for one director. The text shows either that the director's data is current or how old the
 * data is.
 */
function buildDirectorSegment(liveDirector: LiveDirector, { nowMs, everyMs, symbols }: ViewContext): Segment {
  if (liveDirector.foreign !== undefined)
    return { text: `${liveDirector.name} ${symbols.backup} ${liveDirector.foreign.program}`, tone: 'attention' };
  const age = getStaleAge(liveDirector, nowMs, everyMs);
  if (age === null) return { text: `${liveDirector.name} ${symbols.master} live`, tone: 'good' };
  if (liveDirector.state !== null)
    return { text: `${liveDirector.name} ${symbols.fault} data ${formatAge(age)} old`, tone: 'bad' };
  return liveDirector.silence === null
    ? { text: `${liveDirector.name} ${symbols.unknown} connecting`, tone: 'attention' }
    : { text: `${liveDirector.name} ${symbols.fault} unreachable`, tone: 'bad' };
}

/**
 * Builds one header line per VRRP instance, such as `public  10.77.1.100  lb1 ● MASTER 110  lb2 ○ BACKUP 100`. If a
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

/** Builds one header line per external VIP, such as `external  10.77.1.120  lb1 ● eth1`. */
function buildExternalVipLines({ cluster: { directors }, nowMs, everyMs, symbols }: ViewContext): Segment[][] {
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
 * Builds the header line for IPVS connection sync, such as `sync  eth2  lb1 ● sends and receives  lb2 ✗ only receives`. Returns
 * no line if no director uses connection sync.
 */
function buildSyncLine({ cluster: { directors }, nowMs, everyMs, symbols }: ViewContext): Segment[][] {
  const on = directors.flatMap((director) => {
    const sync = director.state?.sync;
    return sync === undefined ? [] : [{ director, sync }];
  });
  if (on.length === 0) return [];
  const interfaces = [...new Set(on.map(({ sync }) => sync.interface))].join('/');
  const segments = on.map(({ director, sync }): Segment => {
    const text = formatSyncState(sync);
    if (getStaleAge(director, nowMs, everyMs) !== null)
      return { text: `${director.name} ${symbols.unknown} ${text}?`, tone: 'attention' };
    const isBidirectional = sync.sends && sync.hears;
    return {
      text: `${director.name} ${isBidirectional ? symbols.master : symbols.fault} ${text}`,
      tone: isBidirectional ? 'plain' : 'bad',
    };
  });
  return [[{ text: 'sync', tone: 'plain' }, { text: interfaces, tone: 'plain' }, ...segments]];
}

function formatSyncState({ sends, hears }: NonNullable<AgentState['sync']>): string {
  if (sends && hears) return 'sends and receives';
  return sends ? 'only sends' : hears ? 'only receives' : 'off';
}

function truncateLines(lines: readonly Segment[][], maxLines: number, rest: (left: number) => Segment[]): Segment[][] {
  if (lines.length <= maxLines) return [...lines];
  return [...lines.slice(0, maxLines - 1), rest(lines.length - maxLines + 1)];
}

/** Colours the parts of a line and truncates the line to the width. */
function renderSegments(segments: readonly Segment[], width: number, { theme }: Model): string {
  let [line, left] = ['', width];
  for (const { text, tone } of segments) {
    if (text === '' || left <= 0) continue;
    const shown = truncate(toSafeLine(text), left, theme.symbols.more);
    line += `${theme.paint(tone, shown)}${left - getTextWidth(shown) > 2 ? '  ' : ''}`;
    left -= getTextWidth(shown) + 2;
  }
  return line;
}

/** The panel that shows which directors serve each VIP, and whether BGP and connection sync work. Does no I/O. */

import type { InstanceState } from '../../../model/status/agent-state.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { getStaleAge } from '../data/live-cluster-state.ts';
import { limitLines, measureSegments, type Panel, renderSegments, type Segment } from '../layout/panel.ts';
import { fitToWidth, getTextWidth, toSafeLine, truncate } from '../layout/text-width.ts';
import { formatPercent } from '../layout/value-format.ts';
import { buildAnnouncementLines, buildSessionLine } from '../screen/announcement-lines.ts';
import { buildExternalVipLines, buildFittingSyncLine, buildSyncLine } from '../screen/role-lines.ts';
import { getCurrentLoad, getFillTone } from '../views/directors-view.ts';
import { getEmptyMessage, type ViewContext } from '../views/view-interface.ts';
import { getVrrpStateCell } from '../views/vrrp-view.ts';
import type { PanelContext } from './panel-context.ts';

interface Role {
  readonly director: string;
  readonly instance: InstanceState | undefined;
  readonly isStale: boolean;
  /** The time of the director's report, on its own clock. */
  readonly at: number;
}

interface Vip {
  readonly address: string;
  readonly instance: string;
  readonly roles: readonly Role[];
  /** The directors that currently report that they are MASTER. */
  readonly holders: readonly Role[];
}

/** The forms of a line, from the longest to the shortest. */
const DETAILS = ['age', 'priority', 'roles', 'holder'] as const;
type Detail = (typeof DETAILS)[number];

export function countVipLines(context: ViewContext): number {
  const bgp = [...buildAnnouncementLines(context, 0), ...buildSessionLine(context, 0)];
  return (
    listVips(context).length + bgp.length + buildExternalVipLines(context).length + buildSyncLine(context).length + 1
  );
}

export function buildVipPanel(context: PanelContext): Panel {
  const { area, theme, cluster } = context;
  const vips = listVips(context);
  const external = buildExternalVipLines(context);
  const announced = buildAnnouncementLines(context, area.width);
  const isCut = vips.length + announced.length + external.length > area.height;
  // If the list is cut, the VIPs with a problem must be among those that stay.
  const ordered = isCut ? vips.toSorted((a, b) => Number(isHeld(a)) - Number(isHeld(b))) : vips;
  const fits = (lines: readonly Segment[][]): boolean => lines.every((line) => measureSegments(line) <= area.width);
  const shown = ordered.slice(0, area.height);
  const detail = DETAILS.find((candidate) => fits(buildVipLines(shown, candidate, context))) ?? 'holder';
  const selectAnnounced = (isServed: boolean): Segment[][] =>
    announced.flatMap((line) => (line.isServed === isServed ? [line.segments] : []));
  const all = [
    ...selectAnnounced(false),
    ...buildVipLines(shown, detail, context),
    ...ordered.slice(area.height).map(() => []),
    ...selectAnnounced(true),
    ...external,
  ];
  const keys = [...(vips.length > 0 || announced.length === 0 ? [4] : []), ...(announced.length > 0 ? [9] : [])];
  const lines = [
    ...limitLines<Segment[]>(all, area.height, (count) => [
      { text: `${count} more VIPs (press ${keys.join(' or ')})`, tone: 'dim' },
    ]),
    ...(all.length === 0 ? [[{ text: getEmptyMessage(cluster, 'no VRRP instances'), tone: 'dim' } as const]] : []),
    ...buildSessionLine(context, area.width),
    ...buildFittingSyncLine(context, area.width),
    ...buildLoadLine(context),
  ];
  return {
    title: 'VIPs',
    tone: vips.every(isHeld) && announced.every(({ isServed }) => isServed) ? 'dim' : 'bad',
    lines: lines.map((line) => renderSegments(line, area.width, theme)),
  };
}

/** Builds a line such as `cpu  lb1 12%  lb2 3%`, with the busiest core of each director. */
function buildLoadLine(context: ViewContext): Segment[][] {
  const segments = context.cluster.directors.flatMap((director): Segment[] => {
    const share = getCurrentLoad(director, context)?.cpu?.busiestCore;
    return share === undefined ? [] : [{ text: `${director.name} ${formatPercent(share)}`, tone: getFillTone(share) }];
  });
  return segments.length === 0 ? [] : [[{ text: 'cpu ', tone: 'plain' }, ...segments]];
}

function listVips({ cluster: { directors }, nowMs, everyMs }: ViewContext): Vip[] {
  const names = new Set(directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []));
  return [...names].flatMap((name) => {
    const roles = directors.flatMap((director): Role[] => {
      const { state } = director;
      const instance = state?.vrrp.instances.find((candidate) => candidate.name === name);
      if (instance === undefined && state !== null) return [];
      // The last report of a VRRP process that has stopped responding is as old as that of a silent director.
      const isStale = getStaleAge(director, nowMs, everyMs) !== null || state?.vrrp.alive === false;
      return [{ director: director.name, instance, isStale, at: state?.at ?? 0 }];
    });
    const holders = roles.filter(({ instance, isStale }) => instance?.state === 'MASTER' && !isStale);
    const addresses = new Set(roles.flatMap(({ instance }) => instance?.vips ?? []));
    return [...addresses].map((address) => ({ address, instance: name, roles, holders }));
  });
}

/** In a planned failover, the old MASTER keeps the VIP until the new one has it. */
function isHeld({ holders }: Vip): boolean {
  return holders.length > 0 && holders.filter(({ instance }) => instance?.handingOver === undefined).length <= 1;
}

function buildVipLines(vips: readonly Vip[], detail: Detail, context: PanelContext): Segment[][] {
  const { symbols, area } = context;
  const pad = (text: string, others: readonly string[]): string =>
    fitToWidth(toSafeLine(text), Math.max(...others.map((other) => getTextWidth(toSafeLine(other)))), symbols.more);
  const [addresses, names] = [vips.map(({ address }) => address), vips.map(({ instance }) => instance)];
  return vips.map((vip): Segment[] => {
    const tone = isHeld(vip) ? 'strong' : 'bad';
    const address = pad(vip.address, addresses);
    const roles = (detail === 'holder' ? vip.holders : vip.roles).map((role) => formatRole(role, detail, context));
    if (detail === 'roles') return [{ text: address, tone }, ...roles];
    if (detail === 'holder') {
      const holders: Segment[] = roles.length > 0 ? roles : [{ text: `${symbols.fault} no MASTER`, tone: 'bad' }];
      const room = Math.max(area.width / 4, area.width - measureSegments(holders) - 2);
      return [{ text: truncate(address, Math.floor(room), symbols.more), tone }, ...holders];
    }
    const [holder] = vip.holders;
    const age = holder?.instance === undefined ? '' : `held for ${formatAge(holder.at - holder.instance.since)}`;
    return [
      { text: address, tone },
      { text: pad(vip.instance, names), tone: 'plain' },
      ...roles,
      // The padding keeps the choice of the form independent of the age.
      { text: detail === 'age' ? age.padEnd('held for 00m00s'.length) : '', tone: 'dim' },
    ];
  });
}

function formatRole({ director, instance, isStale }: Role, detail: Detail, { symbols }: ViewContext): Segment {
  const { text, tone } = getVrrpStateCell(instance?.state, isStale, symbols);
  const hasPriority = instance !== undefined && (detail === 'age' || detail === 'priority');
  return { text: `${director} ${text}${hasPriority ? ` ${instance.priority}` : ''}`, tone };
}

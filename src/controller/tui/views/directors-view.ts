/** The view that shows whether a director is the problem: its CPU, its dropped packets and its tables. */

import { explainDrops, getTableFill, isDropping, NEARLY_FULL, sumDrops } from '../../../model/status/director-load.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import type { DirectorLoad } from '../../../model/status/load-state.ts';
import { getStaleAge, type LiveDirector } from '../data/live-cluster-state.ts';
import { keepsHistory } from '../data/timeline.ts';
import { renderSparkline } from '../layout/charts.ts';
import { type Column, createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import type { Tone } from '../layout/theme.ts';
import { formatCount, formatPercent, formatShortCount, formatTime } from '../layout/value-format.ts';
import { NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

const TREND_WIDTH = 30;

export const directorsView: TopView = {
  name: 'directors',
  shortName: 'cpu',
  key: 'c',
  description: 'CPU, dropped packets, and how full the connection and conntrack tables are',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const director = context.cluster.directors.find(({ name }) => name === key);
    return director === undefined ? null : { ...NO_TARGET, director: key, facts: describeDirector(director, context) };
  },
  annex: (context) => [
    'Drops of the last hour (UTC), and trends',
    ...context.cluster.directors.flatMap((director) => describeDrops(director, context)),
    ...context.cluster.directors.flatMap((director) => formatTrends(director, context)),
  ],
  operationHints: ['M maintain'],
  drillDownView: 'events',
};

/** Old figures are left out, because they would look like those of the present. */
export function getCurrentLoad(director: LiveDirector, { nowMs, everyMs }: ViewContext): DirectorLoad | undefined {
  return getStaleAge(director, nowMs, everyMs) === null ? director.state?.load : undefined;
}

export function getFillTone(share: number | null | undefined): Tone {
  return (share ?? 0) > NEARLY_FULL ? 'bad' : 'plain';
}

function buildTable(context: ViewContext): TableDefinition<LiveDirector> {
  const { symbols } = context;
  const createColumn = (
    title: string,
    read: (load: DirectorLoad) => number | null | undefined,
    format: (value: number, load: DirectorLoad) => string,
    isBad = (load: DirectorLoad): boolean => getFillTone(read(load)) === 'bad',
  ): Column<LiveDirector> => {
    const withLoad =
      <Result>(use: (load: DirectorLoad) => Result, otherwise: Result) =>
      (director: LiveDirector): Result => {
        const load = getCurrentLoad(director, context);
        return load === undefined ? otherwise : use(load);
      };
    const text = (load: DirectorLoad): string => {
      const value = read(load);
      return value == null ? '-' : `${isBad(load) ? `${symbols.alarm} ` : ''}${format(value, load)}`;
    };
    return {
      title,
      align: 'right',
      text: withLoad(text, symbols.unknown),
      value: withLoad((load) => read(load) ?? 0, 0),
      tone: withLoad<Tone>((load) => (isBad(load) ? 'bad' : 'plain'), 'attention'),
    };
  };
  return {
    columns: [
      { title: 'Director', text: ({ name }) => name },
      createColumn('CPU', ({ cpu }) => cpu?.busy, formatPercent),
      { ...createColumn('Busiest core', ({ cpu }) => cpu?.busiestCore, formatPercent), dropOrder: 1 },
      createColumn('Drops/s', sumDrops, formatCount, ({ drops }) => drops.some(isDropping)),
      createColumn(
        'Connections',
        (load) => getTableFill(load).connections,
        (share, { connections }) => `${formatShortCount(connections.entries)}, ${formatPercent(share)}`,
      ),
      createColumn(
        'Conntrack',
        (load) => getTableFill(load).conntrack,
        (share, { conntrack }) => `${formatShortCount(conntrack?.entries ?? 0)}, ${formatPercent(share)}`,
      ),
    ],
    rows: context.cluster.directors,
    getKey: ({ name }) => name,
    caption: 'Load of the directors   (tables: entries, and how full)',
    empty: 'no directors',
  };
}

function describeDrops(director: LiveDirector, context: ViewContext): string[] {
  const { name, state, samples } = director;
  if (state !== null && !keepsHistory(director))
    return [`${name}: lvs-agent ${state.version} reports no load; run lvsctl apply to upgrade it`];
  const current = (getCurrentLoad(director, context)?.drops ?? []).filter(isDropping).map((counter) => {
    const { where, fix } = explainDrops(counter);
    return `${name} drops ${formatCount(counter.perSecond)} packets per second ${where}. ${fix}`;
  });
  if (current.length > 0) return current;
  const last = context.cluster.events.findLast(
    ({ code, directors, at }) =>
      code === 'agent.drops_started' && directors.includes(name) && at >= (samples[0]?.at ?? 0) - 60_000,
  );
  return last === undefined ? [] : [`${formatTime(last.at)}  ${last.message.replace('this director', name)}`];
}

/** Each bar is the highest value of its time, so that a short burst stays visible. */
function formatTrends({ name, samples }: LiveDirector, { symbols }: ViewContext): string[] {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined) return [];
  const count = Math.min(TREND_WIDTH, Math.ceil(samples.length / 2));
  const getBar = (at: number): number => Math.floor(((at - first.at) * count) / (last.at - first.at + 1));
  const bars = Map.groupBy(samples, ({ at }) => getBar(at));
  const draw = (title: string, key: 'cpu' | 'drops', format: (value: number) => string, least: number): string => {
    const values = Array.from({ length: count }, (_, index) => {
      const known = (bars.get(index) ?? []).flatMap((sample) => sample[key] ?? []);
      return known.length === 0 ? null : Math.max(...known);
    });
    const peak = Math.max(0, ...values.map((value) => value ?? 0));
    const worst = values.some((value) => value !== null) ? format(peak) : 'unknown';
    return `${name} ${title} ${renderSparkline(values, symbols, Math.max(least, peak))} worst ${worst} in ${formatAge(last.at - first.at)}`;
  };
  return [draw('busiest core', 'cpu', formatPercent, 1), draw('drops/s     ', 'drops', formatCount, 10)];
}

function describeDirector(director: LiveDirector, context: ViewContext): [string, string][] {
  const load = getCurrentLoad(director, context);
  const facts: [string, string][] = [
    ['Director', director.name],
    ['Agent', director.silence ?? director.state?.version ?? 'connecting'],
    ...describeDrops(director, context).map((text): [string, string] => ['Note', text]),
  ];
  if (load === undefined) return facts;
  const { cpu, connections, conntrack, drops } = load;
  return [
    ...facts,
    [
      'CPU',
      cpu
        ? `${formatPercent(cpu.busy)} of ${cpu.cores} cores, busiest core ${formatPercent(cpu.busiestCore)}`
        : 'unknown',
    ],
    ['Connections', `${connections.entries} entries in ${connections.buckets ?? 'an unknown number of'} buckets`],
    ['Conntrack', conntrack ? `${conntrack.entries} entries, limit ${conntrack.limit || 'none'}` : 'not loaded'],
    ...drops.map((counter): [string, string] => [
      'Dropped',
      `${counter.total} in all and ${counter.perSecond} per second ${explainDrops(counter).where}`,
    ]),
  ];
}

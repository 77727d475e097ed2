/** The panels with a graph of the cluster's total traffic, and marks for what has happened. Does no I/O. */

import { formatAge } from '../../../model/status/format-age.ts';
import { buildGraphColumns, type GraphColumn } from '../data/timeline.ts';
import type { TrafficSample } from '../data/traffic-history.ts';
import { renderGraph, roundUpScale } from '../layout/charts.ts';
import type { Panel } from '../layout/panel.ts';
import { formatShortCount } from '../layout/value-format.ts';
import type { PanelContext } from './panel-context.ts';

const GRAPHS = {
  connections: { title: 'Connections/s', tone: 'accent' },
  bytes: { title: 'Bytes/s', tone: 'secondAccent' },
} as const;

/** The width of a label such as `600k`, and a space. */
const AXIS_WIDTH = 5;

export function buildTrafficPanel({ timeline, area, theme }: PanelContext, counter: keyof TrafficSample): Panel {
  const { title, tone } = GRAPHS[counter];
  const { width, height } = { ...area, width: area.width - AXIS_WIDTH };
  const { columns, step } = buildGraphColumns(timeline, counter, width);
  const values = columns.map(({ value }) => value);
  const peak = Math.max(0, ...values.map((value) => value ?? 0));
  // A scale of at least 10 keeps a single connection from filling the graph.
  const scale = roundUpScale(Math.max(10, peak));
  const labels = new Map([
    ...(height >= 7 ? [[Math.floor(height / 2), scale / 2] as const] : []),
    [height - 1, 0],
    [0, scale],
  ]);
  const getOverlay = (column: GraphColumn | undefined, line: number): string | undefined => {
    if (line === 0 && column?.mark) return theme.paint('DA'.includes(column.mark) ? 'strong' : 'bad', column.mark);
    return column?.isCursor ? theme.paint('strong', theme.symbols.meter.mark) : undefined;
  };
  const lines = renderGraph(values, { scale, height }, theme).map((line, index) => {
    const label = labels.get(index);
    const axis = (label === undefined ? '' : formatShortCount(label)).padStart(AXIS_WIDTH - 1);
    let [drawn, from] = [' '.repeat(width - columns.length), 0];
    for (const [at, column] of columns.entries()) {
      const overlay = getOverlay(column, index);
      if (overlay !== undefined) [drawn, from] = [drawn + theme.paint(tone, line.slice(from, at)) + overlay, at + 1];
    }
    return `${theme.paint('dim', axis)} ${drawn}${theme.paint(tone, line.slice(from))}`;
  });
  const cursor = columns.find(({ isCursor }) => isCursor);
  const shown = cursor ? cursor.value : (timeline.cluster.traffic.samples.at(-1)?.[counter] ?? null);
  const span = formatAge(Math.max(1, columns.length) * step * 1_000).replace(/(?<=[hm])\d+[ms]$/, '');
  const figures = [
    `${cursor ? 'then' : 'now'} ${shown === null ? 'unknown' : formatShortCount(shown)}`,
    ...(width >= 45
      ? [`peak ${formatShortCount(peak)}`, `${cursor ? 'over' : 'last'} ${span}`]
      : shown === null
        ? []
        : [span]),
  ];
  return { title, note: figures.join(', '), lines };
}

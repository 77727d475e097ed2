/** Renders the line that says whether the cluster is healthy and, if it is not, why. Does no I/O. */

import { formatQuantity } from '../../../model/input-limits.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { listLeasedVips } from '../../../model/status/announcements.ts';
import { listExternalVips } from '../../../model/status/external-vips.ts';
import { assessHealth, type Verdict } from '../data/cluster-health.ts';
import type { LiveCluster, Problem } from '../data/live-cluster-state.ts';
import { listOverrides } from '../data/overrides.ts';
import { measureSegments, renderSegments, type Segment } from '../layout/panel.ts';
import { getTextWidth, toSafeLine } from '../layout/text-width.ts';
import type { Symbols, Tone } from '../layout/theme.ts';
import { getViewContext, type Model } from '../state/screen-model.ts';

const BADGES = {
  HEALTHY: { symbol: 'master', tone: 'good' },
  DEGRADED: { symbol: 'alarm', tone: 'attention' },
  FAILING: { symbol: 'fault', tone: 'bad' },
  UNKNOWN: { symbol: 'unknown', tone: 'attention' },
} as const satisfies Record<Verdict, { symbol: keyof Symbols; tone: Tone }>;

/** The width of the longest badge, ` ▲ DEGRADED `. */
const BADGE_WIDTH = 12;
const HINTS_WIDTH = '+9 more (a)  9 overrides (8)'.length;

export function renderHealthLine(model: Model, width: number): string {
  const { theme, ui } = model;
  const context = getViewContext(model);
  const { verdict, problems } = assessHealth(context);
  // A paused screen shows the past, so its verdict must not look like the present one.
  const isPaused = ui.frozen !== null || ui.at !== null;
  const { symbol, tone } = BADGES[isPaused ? 'UNKNOWN' : verdict];
  const badge = ` ${theme.symbols[symbol]} ${isPaused ? (ui.at === null ? 'PAUSED' : 'PAST') : verdict}`.padEnd(
    BADGE_WIDTH,
  );
  // Until the first moment has arrived, the screen still has the present one.
  if (ui.at !== null && model.past === null) return `${theme.paint(tone, theme.selected(badge))} loading`;
  const shown = problems.slice(0, countShownProblems(problems, width));
  const main: Segment[] = [
    { text: isPaused ? `was ${verdict}:` : '', tone: 'attention' },
    { text: shown.length === 0 ? summarizeCluster(context.cluster) : '', tone: 'plain' },
    // The badge serves as the symbol of the first problem.
    ...shown.map((problem, index) => ({
      ...formatProblem(problem, theme.symbols),
      ...(index === 0 && { text: problem.text }),
    })),
  ];
  const overrides = listOverrides(context.cluster).length;
  const hints: Segment[] = [
    { text: problems.length > shown.length ? `+${problems.length - shown.length} more (a)` : '', tone: 'strong' },
    { text: overrides > 0 ? `${formatQuantity(overrides, 'override')} (8)` : '', tone: 'attention' },
  ];
  const room = width - BADGE_WIDTH - 1;
  const parts = [renderSegments(main, room - measureSegments(hints) - 2, theme), renderSegments(hints, room, theme)];
  return `${theme.paint(tone, theme.selected(badge))} ${parts.filter((part) => part !== '').join('  ')}`;
}

/** Returns how many problems the health line shows: the first one, and the following ones that fit in full. */
function countShownProblems(problems: readonly Problem[], width: number): number {
  let left = width - BADGE_WIDTH - HINTS_WIDTH;
  const firstCut = problems.findIndex(({ text }) => {
    left -= getTextWidth(toSafeLine(text)) + 4;
    return left < 0;
  });
  return firstCut === -1 ? problems.length : Math.max(1, firstCut);
}

/** Returns the problems that the health line leaves out, or may cut off. */
export function listUnshownProblems(problems: readonly Problem[], width: number): readonly Problem[] {
  const hints = problems.length > 1 ? '+99 more (a)'.length : 0;
  const isCut = getTextWidth(toSafeLine(problems[0]?.text ?? '')) > width - BADGE_WIDTH - hints - 3;
  return isCut ? problems : problems.slice(countShownProblems(problems, width));
}

export function getProblemSymbol({ severity }: Problem, symbols: Symbols): string {
  return { failing: symbols.fault, degraded: symbols.alarm, unknown: symbols.unknown }[severity];
}

export function formatProblem(problem: Problem, symbols: Symbols): Segment {
  return {
    text: `${getProblemSymbol(problem, symbols)} ${problem.text}`,
    tone: problem.severity === 'failing' ? 'bad' : 'attention',
  };
}

const summaries = new WeakMap<LiveCluster['directors'], string>();

/** Describes a healthy cluster, as in `1 VIP held, 2 services, 3 realservers up, 1 unchecked`. */
function summarizeCluster({ directors }: LiveCluster): string {
  const summary = summaries.get(directors) ?? countHealthyParts(directors.flatMap(({ state }) => state ?? []));
  summaries.set(directors, summary);
  return summary;
}

function countHealthyParts(states: readonly AgentState[]): string {
  const vips = new Set([
    ...states.flatMap(({ vrrp }) => vrrp.instances.flatMap((instance) => instance.vips)),
    ...listExternalVips(states),
  ]);
  const announced = new Set(states.flatMap(listLeasedVips));
  const [services, realservers, checked] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const { realserver } of states.flatMap(({ checks }) => checks)) checked.add(realserver);
  for (const { name, destinations } of states.flatMap(({ ipvs }) => ipvs.services)) {
    if (name === null) continue;
    services.add(name);
    for (const destination of destinations) realservers.add(destination.name ?? destination.address);
  }
  const up = [...realservers].filter((name) => checked.has(name)).length;
  const parts = [
    ...(vips.size > 0 ? [`${formatQuantity(vips.size, 'VIP')} held`] : []),
    ...(announced.size > 0 ? [`${formatQuantity(announced.size, 'VIP')} announced`] : []),
    formatQuantity(services.size, 'service'),
    ...(up > 0 ? [`${formatQuantity(up, 'realserver')} up`] : []),
    ...(realservers.size > up ? [`${formatQuantity(realservers.size - up, 'realserver')} without a check`] : []),
  ];
  return parts.join(', ');
}

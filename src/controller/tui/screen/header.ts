/** Renders the three lines above every view: the cluster and its directors, the views, and the health. Does no I/O. */

import { formatAge } from '../../../model/status/format-age.ts';
import { getClusterTime, getStaleAge, type LiveDirector } from '../data/live-cluster-state.ts';
import { renderSegments, type Segment } from '../layout/panel.ts';
import { removeStyles } from '../layout/theme.ts';
import { formatTime } from '../layout/value-format.ts';
import { getViewContext, type Model } from '../state/screen-model.ts';
import { getView, getViewKey, VIEWS } from '../views/registry.ts';
import type { TopView, ViewContext } from '../views/view-interface.ts';
import { renderHealthLine } from './health-line.ts';

export function renderHeader(model: Model, width: number): string[] {
  return [
    renderSegments(buildTitleLine(model, getViewContext(model)), width, model.theme),
    renderTabs(model, width),
    renderHealthLine(model, width),
  ];
}

function renderTabs(model: Model, width: number): string {
  const [{ ui, theme }, { cluster }] = [model, getViewContext(model)];
  const active = getView(ui.place.view);
  const getShortName = (view: TopView): string => view.shortName ?? view.name;
  const build = (getName: (view: TopView) => string): Segment[] =>
    VIEWS.filter((view) => view === active || (view.isListed?.(cluster) ?? true)).map((view) => {
      const text = `${getViewKey(view)} ${getName(view)}`.trimEnd();
      if (view !== active) return { text, tone: 'dim' };
      return { text: theme.hasColor ? text : `[${text}]`, tone: 'head' };
    });
  const abbreviate = (length: number): Segment[] =>
    build((view) => getShortName(view).slice(0, view === active ? undefined : length));
  const join = (tabs: readonly Segment[], gap: string): string =>
    tabs.map(({ text, tone }) => theme.paint(tone, text)).join(gap);
  const forms = [
    ...[build(({ name }) => name), build(getShortName)].map((tabs) => join(tabs, '  ')),
    ...[build(getShortName), ...[4, 3, 2].map(abbreviate)].map((tabs) => join(tabs, ' ')),
  ];
  return forms.find((form) => removeStyles(form).length <= width) ?? join(abbreviate(0), ' ');
}

function buildTitleLine({ ui, isReadonly, runs }: Model, context: ViewContext): Segment[] {
  const { cluster, everyMs } = context;
  const running = runs.find(({ state }) => state === 'running');
  const newest = getClusterTime(cluster);
  return [
    { text: cluster.name, tone: 'strong' },
    ...(ui.frozen === null ? [] : [{ text: 'PAUSED (p resumes)', tone: 'attention' } as const]),
    ...cluster.directors.map((director) => buildDirectorSegment(director, context)),
    { text: newest === 0 ? '' : `${formatTime(newest)} UTC`, tone: 'plain' },
    { text: running ? `${running.command} by ${running.who} (7)` : '', tone: 'attention' },
    { text: `every ${everyMs / 1000}s`, tone: 'dim' },
    ...(isReadonly ? [{ text: 'read-only', tone: 'dim' } as const] : []),
  ];
}

/**
 * Builds the header text for one director. The text shows either that the director's data is current or how old the
 * data is.
 */
function buildDirectorSegment(liveDirector: LiveDirector, { nowMs, everyMs, symbols, timeline }: ViewContext): Segment {
  if (timeline.at !== null)
    return liveDirector.state === null
      ? { text: `${liveDirector.name} ${symbols.unknown} no record`, tone: 'attention' }
      : { text: `${liveDirector.name} ${symbols.backup} past`, tone: 'attention' };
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

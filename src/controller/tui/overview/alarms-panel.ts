/** The panel with the cluster's problems, undone trials and what operators have overridden. Does no I/O. */
import { formatRecentUndo } from '../../../model/status/trial.ts';
import { assessHealth } from '../data/cluster-health.ts';
import { describeOverride, listOverrideSources, listOverrides } from '../data/overrides.ts';
import { fillWrapped, type Panel, renderWrapped, type Segment } from '../layout/panel.ts';
import { formatProblem } from '../screen/health-line.ts';
import type { PanelContext } from './panel-context.ts';

export function buildAlarmsPanel(context: PanelContext): Panel {
  const { area, theme, symbols, cluster } = context;
  const { problems } = assessHealth(context);
  const alarms = problems.map((problem) => formatProblem(problem, symbols));
  const undone = listOverrideSources(cluster).flatMap((state) =>
    formatRecentUndo(state).map((text) => ({ director: state.director, text })),
  );
  const items: Segment[] = [
    ...(alarms.length > 0 ? alarms : [{ text: `${symbols.master} no alarms`, tone: 'good' } as const]),
    ...[...Map.groupBy(undone, ({ text }) => text)].map(
      ([text, same]) =>
        ({
          text: `${symbols.backup} ${same.map(({ director }) => director).join(', ')}: ${text}`,
          tone: 'plain',
        }) as const,
    ),
    ...listOverrides(cluster).map(
      (override) => ({ text: `${symbols.backup} ${describeOverride(override)}`, tone: 'plain' }) as const,
    ),
  ];
  const lines = items.slice(0, area.height + 1).flatMap((item) => renderWrapped(item, area.width, theme));
  return {
    title: 'Alarms and overrides',
    tone: alarms[0]?.tone ?? 'dim',
    ...(lines.length > area.height && { note: 'more: a, 8' }),
    lines: fillWrapped(items, area, theme),
  };
}

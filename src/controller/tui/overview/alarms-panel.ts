/** The panel with the cluster's problems, undone trials and what operators have overridden. Does no I/O. */
import { formatRecentUndo } from '../../../model/status/trial.ts';
import { assessHealth } from '../data/cluster-health.ts';
import { describeOverride, listOverrideSources, listOverrides } from '../data/overrides.ts';
import { limitLines, type Panel, renderSegments, renderWrapped, type Segment } from '../layout/panel.ts';
import { formatProblem } from '../screen/health-line.ts';
import type { PanelContext } from './panel-context.ts';

export function buildAlarmsPanel(context: PanelContext): Panel {
  const { area, theme, symbols, cluster } = context;
  const { problems } = assessHealth(context);
  const alarms = problems.map((problem) => formatProblem(problem, symbols));
  const items: Segment[] = [
    ...(alarms.length > 0 ? alarms : [{ text: `${symbols.master} no alarms`, tone: 'good' } as const]),
    ...listOverrideSources(cluster).flatMap((state) =>
      formatRecentUndo(state).map(
        (text) => ({ text: `${symbols.backup} ${state.director}: ${text}`, tone: 'plain' }) as const,
      ),
    ),
    ...listOverrides(cluster).map(
      (override) => ({ text: `${symbols.backup} ${describeOverride(override)}`, tone: 'plain' }) as const,
    ),
  ];
  const shown = limitLines<Segment>(items, area.height, (count) => ({
    text: `${count} more (a: alarms, 8: overrides)`,
    tone: 'dim',
  }));
  const wrapped = shown.flatMap((item) => renderWrapped(item, area.width, theme));
  return {
    title: 'Alarms and overrides',
    tone: alarms[0]?.tone ?? 'dim',
    lines: wrapped.length <= area.height ? wrapped : shown.map((item) => renderSegments([item], area.width, theme)),
  };
}

/**
 * Renders the panes that are shown instead of the table: help, the details of a row, all alarms, and the output of a log
 * or of doctor. Text is wrapped, never truncated. Does no I/O.
 */
import { assessHealth } from '../data/cluster-health.ts';
import { formatLabelledLines, toSafeLine, wrapText } from '../layout/text-width.ts';
import { listRowKeys } from '../state/row-keys.ts';
import { getSelectedRowDetails, getViewContext, type InspectionOutput, type Model } from '../state/screen-model.ts';
import { getProblemSymbol } from './health-line.ts';
import { renderHelp } from './help.ts';

const INDENT = '    ';

export function renderPane(model: Model, width: number): string[] {
  if (model.ui.pane === 'help') return renderHelp(model, width);
  if (model.ui.pane === 'detail') return formatLabelledLines(listDetails(model), width);
  if (model.ui.pane === 'output') return (getOutput(model)?.lines ?? []).flatMap((line) => wrapOutput(line, width));
  const { problems } = assessHealth(getViewContext(model));
  const alarms = problems.map((problem) => [getProblemSymbol(problem, model.theme.symbols), problem.text] as const);
  return alarms.length === 0 ? ['no alarms'] : formatLabelledLines(alarms, width);
}

/** Returns the line that stays above the pane while it scrolls, if there is one. */
export function getPaneTitle(model: Model): string[] {
  const { pane, inspection } = model.ui;
  if (pane !== 'output' || inspection === null) return [];
  const { kind, host } = inspection;
  return [`${kind === 'log' ? 'Log of' : 'doctor for'} ${host}: ${getOutput(model)?.status ?? 'starting'}`];
}

function getOutput({ ui, output }: Model): InspectionOutput | null {
  return output?.inspection === ui.inspection ? output : null;
}

function wrapOutput(line: string, width: number): string[] {
  const safe = toSafeLine(line);
  const text = safe.trimStart();
  const indent = text === safe ? '' : INDENT.slice(2);
  const [first = ''] = wrapText(text, width - indent.length);
  const rest = text.slice(first.length).trimStart();
  return [indent + first, ...(rest === '' ? [] : wrapText(rest, width - INDENT.length).map((own) => INDENT + own))];
}

function listDetails(model: Model): readonly (readonly [string, string])[] {
  const row = getSelectedRowDetails(model);
  if (row === null) return [['', 'this row no longer exists']];
  const keys = listRowKeys(model, row);
  return [...(keys.length > 0 ? [['Keys', keys.join(', ')] as const] : []), ...row.facts];
}

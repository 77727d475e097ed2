/** What is read in the place of the list: help, details of a row, all alarms. Nothing of it is cut. Pure. */
import { alarmsIn } from '../data/live-cluster.ts';
import { labelled } from '../layout/text-width.ts';
import { type Model, seenIn, selectedSubject } from '../state/model.ts';
import { helpLines } from './help.ts';

export function paneLines(model: Model, width: number): string[] {
  if (model.ui.pane === 'help') return helpLines(model, width);
  if (model.ui.pane === 'detail') return labelled(selectedSubject(model)?.facts ?? [['', 'it is gone']], width);
  const { cluster, nowMs, everyMs, sign } = seenIn(model);
  const alarms = alarmsIn(cluster, nowMs, everyMs).map((alarm) => [sign.alarm, alarm] as const);
  return alarms.length === 0 ? ['no alarms'] : labelled(alarms, width);
}

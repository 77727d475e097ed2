/** Renders a dialog. The title and all choices are always shown, and the body is truncated to fit. Does no I/O. */

import { getTextWidth, toSafeLine, truncate, wrapText } from '../layout/text-width.ts';
import type { Theme } from '../layout/theme.ts';
import type { Dialog } from '../state/cluster-operation.ts';

/** The space taken by the dialog's border and padding (see layout/panel.ts). */
export const FRAME = { columns: 4, rows: 2 } as const;

const MAX_TITLE_LINES = 3;

export function renderDialog(dialog: Dialog, theme: Theme, width: number, room: number): string[] {
  const cut = (lines: readonly string[], maxLines: number): readonly string[] =>
    lines.length <= maxLines ? lines : [...lines.slice(0, maxLines - 1), theme.symbols.more];
  const title = cut(wrapText(toSafeLine(dialog.title), width), MAX_TITLE_LINES).map((line) =>
    theme.paint('strong', line),
  );
  const answers = renderChoices(dialog, theme, width);
  const body = ['', ...dialog.lines.flatMap((line) => wrapText(toSafeLine(line), width)), ''];
  const left = room - title.length - answers.length;
  return [...title, ...(body.length <= left ? body : cut(body.filter(Boolean), left)), ...answers];
}

/** Renders the choices of a dialog: side by side if they fit, otherwise one per line. */
function renderChoices({ choices, chosen }: Dialog, { symbols, selected }: Theme, width: number): string[] {
  const plain = choices.map(({ label }, index) =>
    truncate(`[${index === chosen ? symbols.selected : ' '} ${toSafeLine(label)}]`, width, symbols.more),
  );
  const painted = plain.map((text, index) => (index === chosen ? selected(text) : text));
  return getTextWidth(plain.join('  ')) <= width ? [painted.join('  ')] : painted;
}

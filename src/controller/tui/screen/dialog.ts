/** A dialog as lines that fit: its question and all its answers always, of the rest as much as there is room for. Pure. */

import { clipped, oneLine, widthOf, wrapped } from '../layout/text-width.ts';
import type { Theme } from '../layout/theme.ts';
import type { Dialog } from '../state/operation-dialogs.ts';

/** What the frame around it takes (components/question.tsx). */
export const FRAME = { columns: 4, rows: 2 } as const;

const MOST_TITLE_LINES = 3;

export function questionLines(dialog: Dialog, theme: Theme, width: number, room: number): string[] {
  const cut = (lines: readonly string[], most: number): readonly string[] =>
    lines.length <= most ? lines : [...lines.slice(0, most - 1), theme.sign.more];
  const title = cut(wrapped(oneLine(dialog.title), width), MOST_TITLE_LINES).map((line) => theme.paint('strong', line));
  const answers = answerLines(dialog, theme, width);
  const told = ['', ...dialog.lines.flatMap((line) => wrapped(oneLine(line), width)), ''];
  const left = room - title.length - answers.length;
  return [...title, ...(told.length <= left ? told : cut(told.filter(Boolean), left)), ...answers];
}

/** Side by side, or else one below the other. */
function answerLines({ choices, chosen }: Dialog, { sign, selected }: Theme, width: number): string[] {
  const plain = choices.map(({ label }, place) =>
    clipped(`[${place === chosen ? sign.selected : ' '} ${oneLine(label)}]`, width, sign.more),
  );
  const painted = plain.map((text, place) => (place === chosen ? selected(text) : text));
  return widthOf(plain.join('  ')) <= width ? [painted.join('  ')] : painted;
}

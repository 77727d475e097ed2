/** Text by the cells that it takes on a screen: names may be Chinese, and a row that is one cell too long is two rows. */
import stringWidth from 'string-width';
import { printable } from '../../output/escape-control.ts';

const PLAIN = /^[ -~]*$/;
const graphemes = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

export function widthOf(text: string): number {
  return PLAIN.test(text) ? text.length : stringWidth(text);
}

/** What realservers answer is quoted in errors: an escape sequence in it is shown, not obeyed, and a line stays one line. */
export function oneLine(text: string): string {
  return PLAIN.test(text) ? text : printable(text.replaceAll(/[\r\n\t]+/g, ' '));
}

/** Cut to the width, with a sign in its last cell, or filled up with blanks. */
export function fitted(text: string, width: number, more: string, align: 'left' | 'right' = 'left'): string {
  const cells = widthOf(text);
  if (cells <= width) {
    const blanks = ' '.repeat(width - cells);
    return align === 'right' ? blanks + text : text + blanks;
  }
  return clipped(text, width, more);
}

/** No longer than the width. The text has no colours yet. */
export function clipped(text: string, width: number, more: string): string {
  if (width <= 0) return '';
  if (widthOf(text) <= width) return text;
  const room = width - widthOf(more);
  const kept = beginningOf(text, room);
  return kept + ' '.repeat(Math.max(0, room - widthOf(kept))) + more;
}

/** As much of it as fits. */
function beginningOf(text: string, width: number): string {
  if (PLAIN.test(text)) return text.slice(0, Math.max(0, width));
  let [kept, used] = ['', 0];
  for (const { segment } of graphemes.segment(text)) {
    const cells = widthOf(segment);
    if (used + cells > width) break;
    kept += segment;
    used += cells;
  }
  return kept;
}

/** In lines no longer than the width, parted between words; a word that is longer by itself goes on in the next. */
export function wrapped(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (widthOf(longer) > width && line !== '') lines.push(line);
    line = widthOf(longer) > width ? word : longer;
    for (let head = beginningOf(line, width); head !== line && head !== ''; head = beginningOf(line, width)) {
      lines.push(head);
      line = line.slice(head.length);
    }
  }
  return [...lines, line];
}

/** Labels, and beside each its text in as many lines as that takes. */
export function labelled(pairs: readonly (readonly [string, string])[], width: number): string[] {
  const beside = Math.max(...pairs.map(([label]) => label.length));
  return pairs.flatMap(([label, text]) =>
    wrapped(oneLine(text), width - beside - 2).map(
      (line, place) => `${(place === 0 ? label : '').padEnd(beside)}  ${line}`,
    ),
  );
}

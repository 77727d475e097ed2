/** Text by the cells that it takes on a screen: names may be Chinese, and a row that is one cell too long is two rows. */
import stringWidth from 'string-width';
import { escapeControlChars } from '../../output/escape-control.ts';

const PRINTABLE_ASCII = /^[ -~]*$/;
const graphemes = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

export function getTextWidth(text: string): number {
  return PRINTABLE_ASCII.test(text) ? text.length : stringWidth(text);
}

/** What realservers answer is quoted in errors: an escape sequence in it is shown, not obeyed, and a line stays one line. */
export function toSafeLine(text: string): string {
  return PRINTABLE_ASCII.test(text) ? text : escapeControlChars(text.replaceAll(/[\r\n\t]+/g, ' '));
}

/** Cut to the width, with a sign in its last cell, or filled up with blanks. */
export function fitToWidth(text: string, width: number, ellipsis: string, align: 'left' | 'right' = 'left'): string {
  const cells = getTextWidth(text);
  if (cells <= width) {
    const blanks = ' '.repeat(width - cells);
    return align === 'right' ? blanks + text : text + blanks;
  }
  return truncate(text, width, ellipsis);
}

/** No longer than the width. The text has no colours yet. */
export function truncate(text: string, width: number, ellipsis: string): string {
  if (width <= 0) return '';
  if (getTextWidth(text) <= width) return text;
  const room = width - getTextWidth(ellipsis);
  const prefix = takePrefix(text, room);
  return prefix + ' '.repeat(Math.max(0, room - getTextWidth(prefix))) + ellipsis;
}

/** As much of it as fits. */
function takePrefix(text: string, width: number): string {
  if (PRINTABLE_ASCII.test(text)) return text.slice(0, Math.max(0, width));
  let [prefix, used] = ['', 0];
  for (const { segment } of graphemes.segment(text)) {
    const cells = getTextWidth(segment);
    if (used + cells > width) break;
    prefix += segment;
    used += cells;
  }
  return prefix;
}

/** In lines no longer than the width, parted between words; a word that is longer by itself goes on in the next. */
export function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (getTextWidth(longer) > width && line !== '') lines.push(line);
    line = getTextWidth(longer) > width ? word : longer;
    for (let head = takePrefix(line, width); head !== line && head !== ''; head = takePrefix(line, width)) {
      lines.push(head);
      line = line.slice(head.length);
    }
  }
  return [...lines, line];
}

/** Labels, and beside each its text in as many lines as that takes. */
export function formatLabelledLines(pairs: readonly (readonly [string, string])[], width: number): string[] {
  const labelWidth = Math.max(...pairs.map(([label]) => label.length));
  return pairs.flatMap(([label, text]) =>
    wrapText(toSafeLine(text), width - labelWidth - 2).map(
      (line, place) => `${(place === 0 ? label : '').padEnd(labelWidth)}  ${line}`,
    ),
  );
}

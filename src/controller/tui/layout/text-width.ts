/**
 * Measures, truncates and wraps text in units of terminal cells. Widths must be exact: some characters are two cells
 * wide, and the terminal wraps a line that is even one cell too long.
 */
import stringWidth from 'string-width';
import { escapeControlChars } from '../../output/escape-control-characters.ts';

/**
 * Matches text in which every character takes one cell: printable ASCII, and the frames, graphs and symbols of the
 * theme. Measuring other text is about a hundred times slower.
 */
const NARROW_TEXT = /^[ -~\u2500-\u259f\u2800-\u28ff·…→■▲▶▼○●✓✗]*$/;
const graphemes = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

export function getTextWidth(text: string): number {
  return NARROW_TEXT.test(text) ? text.length : stringWidth(text);
}

/**
 * Makes text safe to show on one line by escaping control characters and removing line breaks. This is needed because
 * health check errors can quote a realserver's response.
 */
export function toSafeLine(text: string): string {
  return NARROW_TEXT.test(text) ? text : escapeControlChars(text.replaceAll(/[\r\n\t]+/g, ' '));
}

/** Pads the text with spaces, or truncates it with an ellipsis, to exactly the width. */
export function fitToWidth(text: string, width: number, ellipsis: string, align: 'left' | 'right' = 'left'): string {
  const cells = getTextWidth(text);
  if (cells <= width) {
    const blanks = ' '.repeat(width - cells);
    return align === 'right' ? blanks + text : text + blanks;
  }
  return truncate(text, width, ellipsis);
}

/** Truncates the text to the width. The text must not contain colour codes. */
export function truncate(text: string, width: number, ellipsis: string): string {
  if (width <= 0) return '';
  if (getTextWidth(text) <= width) return text;
  const room = width - getTextWidth(ellipsis);
  const prefix = takePrefix(text, room);
  return prefix + ' '.repeat(Math.max(0, room - getTextWidth(prefix))) + ellipsis;
}

/** Keeps the start of a message, which names its subject, and more of its end, which gives the cause. */
export function shortenMiddle(text: string, width: number, ellipsis: string): string {
  if (getTextWidth(text) <= width) return text;
  const start = takePrefix(text, Math.floor(width / 3));
  const reverse = (own: string): string => [...own].reverse().join('');
  const end = reverse(takePrefix(reverse(text), width - getTextWidth(start + ellipsis)));
  return truncate(`${start}${ellipsis}${end}`, width, ellipsis);
}

function takePrefix(text: string, width: number): string {
  if (NARROW_TEXT.test(text)) return text.slice(0, Math.max(0, width));
  let [prefix, used] = ['', 0];
  for (const { segment } of graphemes.segment(text)) {
    const cells = getTextWidth(segment);
    if (used + cells > width) break;
    prefix += segment;
    used += cells;
  }
  return prefix;
}

/** Wraps the text at spaces. A word longer than the width is split. */
export function wrapText(text: string, width: number): string[] {
  if (getTextWidth(text) <= width) return [text];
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

/** Formats label and value pairs in two columns, wrapping the values. */
export function formatLabelledLines(pairs: readonly (readonly [string, string])[], width: number): string[] {
  const labelWidth = Math.max(...pairs.map(([label]) => label.length));
  return pairs.flatMap(([label, text]) =>
    wrapText(toSafeLine(text), width - labelWidth - 2).map(
      (line, index) => `${(index === 0 ? label : '').padEnd(labelWidth)}  ${line}`,
    ),
  );
}

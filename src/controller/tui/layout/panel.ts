/** Draws coloured lines and titled frames of an exact size. Does no I/O. */
import { getTextWidth, shortenMiddle, toSafeLine, truncate, wrapText } from './text-width.ts';
import { removeStyles, type Theme, type Tone } from './theme.ts';

/** A piece of text in one colour. The text may come from a host; it is escaped when it is drawn. */
export interface Segment {
  readonly text: string;
  readonly tone: Tone;
}

export interface Area {
  readonly width: number;
  readonly height: number;
}

export interface Panel {
  readonly title: string;
  /** A remark at the right end of the top border. It is left out if it does not fit. */
  readonly note?: string;
  /** The colour of the border. */
  readonly tone?: Tone;
  /** Coloured lines that fit the inner width. Lines beyond the inner height are cut off. */
  readonly lines: readonly string[];
}

const GAP = 2;

/** Colours the segments, joins them with two spaces, and truncates the line to the width. */
export function renderSegments(segments: readonly Segment[], width: number, theme: Theme): string {
  const parts: string[] = [];
  let left = width;
  for (const { text, tone } of segments) {
    if (text === '' || left <= 0) continue;
    const shown = truncate(toSafeLine(text), left, theme.symbols.more);
    parts.push(theme.paint(tone, shown));
    left -= getTextWidth(shown) + GAP;
  }
  return parts.join(' '.repeat(GAP));
}

export function measureSegments(segments: readonly Segment[]): number {
  return segments.reduce((sum, { text }) => (text === '' ? sum : sum + getTextWidth(toSafeLine(text)) + GAP), -GAP);
}

/** Wraps and colours a segment. Continuation lines are indented, so that a list of wrapped items stays readable. */
export function renderWrapped({ text, tone }: Segment, width: number, theme: Theme): string[] {
  const safe = toSafeLine(text);
  const [first = ''] = wrapText(safe, width);
  const rest = safe.slice(first.length).trimStart();
  const indented = rest === '' ? [] : wrapText(rest, width - GAP).map((line) => ' '.repeat(GAP) + line);
  return [first, ...indented].map((line) => theme.paint(tone, line));
}

/** Wraps as many of the items as fit into the lines. The last one loses its middle if it is too long. */
export function fillWrapped(items: readonly Segment[], { width, height }: Area, theme: Theme): string[] {
  const lines: string[] = [];
  for (const item of items) {
    const left = height - lines.length;
    if (left <= 0) break;
    const text = toSafeLine(item.text);
    let wrapped = renderWrapped(item, width, theme);
    for (let room = left * width; wrapped.length > left && room > 0; room -= GAP)
      wrapped = renderWrapped({ ...item, text: shortenMiddle(text, room, theme.symbols.more) }, width, theme);
    lines.push(...wrapped);
  }
  return lines;
}

/** Keeps at most `height` lines. If lines are cut, the last line says how many. */
export function limitLines<Line>(
  lines: readonly Line[],
  height: number,
  describeRest: (count: number) => Line,
): Line[] {
  if (lines.length <= height) return [...lines];
  return [...lines.slice(0, height - 1), describeRest(lines.length - height + 1)];
}

/** Returns the room inside a frame. `padding` is the number of blank cells beside each side border. */
export function getInnerArea({ width, height }: Area, padding = 1): Area {
  return { width: width - 2 - 2 * padding, height: height - 2 };
}

/** Returns exactly `area.height` lines of exactly `area.width` cells. */
export function renderPanel(panel: Panel, area: Area, theme: Theme, padding = 1): string[] {
  const { rule, frame } = theme.symbols;
  const inner = getInnerArea(area, padding);
  const tone = panel.tone ?? 'dim';
  const side = theme.paint(tone, frame.side);
  const rows = Array.from({ length: inner.height }, (_, index) => {
    const line = panel.lines[index] ?? '';
    const blanks = Math.max(0, inner.width - getTextWidth(removeStyles(line))) + padding;
    return `${side}${' '.repeat(padding)}${line}${' '.repeat(blanks)}${side}`;
  });
  const bottom = theme.paint(tone, `${frame.bottomLeft}${rule.repeat(area.width - 2)}${frame.bottomRight}`);
  return [renderTopBorder(panel, area.width, theme), ...rows, bottom];
}

function renderTopBorder({ title, note, tone = 'dim' }: Panel, width: number, { symbols, paint }: Theme): string {
  const { rule, frame, more } = symbols;
  const name = title === '' ? '' : ` ${truncate(toSafeLine(title), width - 6, more)} `;
  const room = width - 4 - getTextWidth(name);
  const wanted = note === undefined ? '' : ` ${toSafeLine(note)} `;
  const remark = getTextWidth(wanted) < room ? wanted : '';
  return [
    paint(tone, `${frame.topLeft}${rule}`),
    paint('title', name),
    paint(tone, rule.repeat(room - getTextWidth(remark))),
    remark,
    paint(tone, `${rule}${frame.topRight}`),
  ].join('');
}

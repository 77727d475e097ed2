/** Draws bars and graphs with text characters. Does no I/O. */
import type { Symbols, Theme, Tone } from './theme.ts';

export interface Meter {
  /** null leaves the bar empty. */
  readonly value: number | null;
  /** The value that the bar should reach. null leaves out the mark. */
  readonly target: number | null;
  /** The value that fills the bar. */
  readonly scale: number;
  readonly tone: Tone;
}

/** Draws a horizontal bar with a mark at the target. */
export function renderMeter(
  { value, target, scale, tone }: Meter,
  width: number,
  { symbols: { meter }, paint }: Theme,
): string {
  // The mark takes a cell of its own between the cells of the bar, so it hides nothing.
  const cells = Math.max(0, width - 1);
  const filled = value === null || value === 0 ? 0 : Math.max(1, Math.round((value / scale) * cells));
  const draw = (from: number, to: number): string => {
    const count = Math.max(0, Math.min(to, filled) - from);
    return paint(tone, meter.full.repeat(count)) + paint('dim', meter.empty.repeat(to - from - count));
  };
  if (target === null) return draw(0, width);
  const at = Math.round((target / scale) * cells);
  return `${draw(0, at)}${paint('strong', meter.mark)}${draw(at, cells)}`;
}

/** Returns the next round number at or above the value, so that the scale of a graph seldom changes. */
export function roundUpScale(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) ?? 10) * power;
}

/**
 * Draws an area graph with one column per value, top line first. An unknown value (null) is drawn as a question mark,
 * so that it differs from zero.
 */
export function renderGraph(
  values: readonly (number | null)[],
  { scale, height }: { readonly scale: number; readonly height: number },
  { symbols: { graph, unknown } }: Theme,
): string[] {
  const steps = graph.length;
  // Zero is drawn as the lowest step, so that an idle period differs from the time before the first value.
  const levels = values.map((value) =>
    value === null ? null : Math.max(1, Math.round((value / scale) * height * steps)),
  );
  return Array.from({ length: height }, (_, line) => {
    const below = (height - 1 - line) * steps;
    const draw = (level: number | null): string =>
      level === null ? (below === 0 ? unknown : ' ') : (graph[Math.min(steps, level - below) - 1] ?? ' ');
    return levels.map(draw).join('');
  });
}

/**
 * Draws one bar per value. By default, steady values get half the height, so that they form no solid block.
 * @param scale - the value of a full bar
 */
export function renderSparkline(values: readonly (number | null)[], symbols: Symbols, scale?: number): string {
  const known = values.filter((value) => value !== null);
  const active = known.filter((value) => value > 0);
  const full = scale ?? Math.max(...known, (2 * active.reduce((sum, value) => sum + value, 0)) / active.length);
  if (!(full > 0)) return '';
  const top = symbols.bars.length - 1;
  const draw = (value: number): string =>
    symbols.bars[value && Math.min(top, Math.max(1, Math.round((value / full) * top - 0.25)))] ?? '';
  return values.map((value) => (value === null ? symbols.unknown : draw(value))).join('');
}

/**
 * A strict parser for the Prometheus text format, with the rules of `promtool check metrics`. Invalid input throws an
 * Error that includes the line.
 */
export interface ParsedFamily {
  readonly name: string;
  readonly help: string;
  type: string;
  /** The series, keyed by their sorted labels. */
  readonly series: Map<string, { readonly labels: Readonly<Record<string, string>>; readonly value: number }>;
}

const NAME = '[a-zA-Z_:][a-zA-Z0-9_:]*';
const COMMENT = new RegExp(`^# (HELP|TYPE) (${NAME}) (.+)$`);
const SAMPLE = new RegExp(`^(${NAME})(?:\\{(.*)\\})? ([+-]Inf|NaN|-?\\d+(?:\\.\\d+)?(?:e[+-]?\\d+)?)$`, 's');
const LABEL = /^([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\\n]|\\["\\n])*)"(?:,|$)/;
const UNESCAPED: Readonly<Record<string, string>> = { '\\n': '\n', '\\"': '"', '\\\\': '\\' };

/** @throws Error at the first invalid line */
export function parseExposition(text: string): Map<string, ParsedFamily> {
  if (text !== '' && !text.endsWith('\n')) throw new Error('the last line does not end with a newline');
  const families = new Map<string, ParsedFamily>();
  let current: ParsedFamily | undefined;
  for (const line of text.split('\n').slice(0, -1)) {
    const [, keyword, name = '', rest = ''] = COMMENT.exec(line) ?? [];
    if (keyword === 'HELP') {
      // All lines of a family must be contiguous.
      if (families.has(name)) throw new Error(`duplicate family: ${line}`);
      current = { name, help: rest, type: '', series: new Map() };
      families.set(name, current);
    } else if (keyword === 'TYPE') parseType(current, name, rest);
    else parseSample(current, line);
  }
  for (const { name, series } of families.values()) if (series.size === 0) throw new Error(`${name} has no samples`);
  return families;
}

function parseType(family: ParsedFamily | undefined, name: string, type: string): void {
  if (family?.name !== name || family.type !== '') throw new Error(`misplaced TYPE line for ${name}`);
  if (type !== 'gauge' && type !== 'counter') throw new Error(`${name} has the unsupported type ${type}`);
  if ((type === 'counter') !== name.endsWith('_total'))
    throw new Error(`${name}: a name must end with _total exactly if it is a counter`);
  family.type = type;
}

function parseSample(family: ParsedFamily | undefined, line: string): void {
  const [, name, labelText = '', value = ''] = SAMPLE.exec(line) ?? [];
  if (name === undefined) throw new Error(`invalid sample: ${line}`);
  if (family?.name !== name || family.type === '') throw new Error(`sample outside its family: ${line}`);
  const labels = parseLabels(labelText);
  const key = JSON.stringify(Object.entries(labels).sort());
  if (family.series.has(key)) throw new Error(`duplicate series: ${line}`);
  family.series.set(key, { labels, value: Number(value.replace('Inf', 'Infinity')) });
}

function parseLabels(text: string): Record<string, string> {
  const labels: Record<string, string> = {};
  for (let rest = text; rest !== '';) {
    const [whole, label, value] = LABEL.exec(rest) ?? [];
    if (whole === undefined || label === undefined || value === undefined) throw new Error(`invalid label: ${rest}`);
    if (label.startsWith('__') || Object.hasOwn(labels, label)) throw new Error(`reserved or duplicate label ${label}`);
    labels[label] = value.replace(/\\./g, (pair) => UNESCAPED[pair] ?? pair);
    rest = rest.slice(whole.length);
  }
  return labels;
}

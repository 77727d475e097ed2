/** Jinja filters for strings. */

import { type Filters, getArgument, getTextArgument } from './filter-arguments.ts';
import { splitText, stripText, toTitleCase } from './python-methods.ts';
import { isDict, isTruthy, repr, toItems, toText } from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const TEXT_FILTERS: Filters = {
  upper: (value) => toText(value).toUpperCase(),
  lower: (value) => toText(value).toLowerCase(),
  title: (value) => toTitleCase(toText(value)),
  capitalize: (value) => toText(value).charAt(0).toUpperCase() + toText(value).slice(1).toLowerCase(),
  trim: (value, call) => stripText(toText(value), getArgument(call, 0, 'chars'), 'both'),
  string: toText,
  replace: (value, call) =>
    toText(value).replaceAll(getTextArgument(call, 0, 'old'), () => getTextArgument(call, 1, 'new')),
  split: (value, call) =>
    splitText(toText(value), getArgument(call, 0, 'sep') ?? null, getArgument(call, 1, 'maxsplit')),
  join: (value, call) => {
    const attribute = getArgument(call, 1, 'attribute');
    const items = toItems(value).map((item) =>
      attribute === undefined || !isDict(item) ? item : item[toText(attribute)],
    );
    return items.map(toText).join(getTextArgument(call, 0, 'd'));
  },
  indent(value, call) {
    const width = getArgument(call, 0, 'width', 4);
    const by = typeof width === 'string' ? width : ' '.repeat(Number(width));
    const [isFirst, isBlank] = [getArgument(call, 1, 'first', false), getArgument(call, 2, 'blank', false)].map(
      isTruthy,
    );
    const lines = toText(value).split('\n');
    return lines.map((line, at) => ((at > 0 || isFirst) && (line !== '' || isBlank) ? by + line : line)).join('\n');
  },
  comment(value, call) {
    const mark = getTextArgument(call, 1, 'decoration', '# ');
    const lines = toText(value).replace(/\n$/, '').split('\n');
    return [mark.trimEnd(), ...lines.map((line) => (mark + line).trimEnd()), mark.trimEnd()].join('\n');
  },
  format: (value, { args }) => formatPrintf(toText(value), args),
  quote: (value) => {
    const text = toText(value);
    return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;
  },
  wordcount: (value) => splitText(toText(value), null).length,
  truncate(value, call) {
    const [text, length] = [toText(value), Number(getArgument(call, 0, 'length', 255))];
    const end = getTextArgument(call, 2, 'end', '...');
    return text.length <= length + 5 ? text : text.slice(0, length - end.length) + end;
  },
};

/** Implements the printf conversions that are common in playbooks: `%s %d %05.2f %x`. */
function formatPrintf(text: string, args: readonly unknown[]): string {
  let next = 0;
  return text.replace(/%(?:%|([-0+ ]*)(\d*)(?:\.(\d+))?([a-zA-Z]))/g, (all, flags, width, digits, kind) => {
    if (all === '%%') return '%';
    if (next >= args.length) throw new TemplateError(`not enough arguments for the format: ${all} has no value`);
    const filled = formatValue(kind, args[next++], digits, all);
    if (flags.includes('-')) return filled.padEnd(Number(width));
    if (!flags.includes('0') || kind === 's') return filled.padStart(Number(width));
    const sign = filled.startsWith('-') ? '-' : '';
    return sign + filled.slice(sign.length).padStart(Number(width) - sign.length, '0');
  });
}

function formatValue(kind: string, value: unknown, digits: string | undefined, all: string): string {
  if (kind === 's') return digits === undefined ? toText(value) : toText(value).slice(0, Number(digits));
  if (kind === 'r') return repr(value);
  if (typeof value !== 'number') throw new TemplateError(`the format ${all} requires a number, not ${repr(value)}`);
  if (kind === 'd' || kind === 'i') return String(Math.trunc(value));
  if (kind === 'f') return value.toFixed(Number(digits ?? 6));
  if (kind === 'x') return Math.trunc(value).toString(16);
  if (kind === 'X') return Math.trunc(value).toString(16).toUpperCase();
  if (kind === 'o') return Math.trunc(value).toString(8);
  throw new TemplateError(`unsupported format ${all}`);
}

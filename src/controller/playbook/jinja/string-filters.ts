/** Filters of texts. */

import { type Filters, passed, passedText } from './filter-arguments.ts';
import { splitText, stripped, titled } from './python-methods.ts';
import { isDict, itemsOf, repr, textOf, truth } from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const TEXT_FILTERS: Filters = {
  upper: (value) => textOf(value).toUpperCase(),
  lower: (value) => textOf(value).toLowerCase(),
  title: (value) => titled(textOf(value)),
  capitalize: (value) => textOf(value).charAt(0).toUpperCase() + textOf(value).slice(1).toLowerCase(),
  trim: (value, from) => stripped(textOf(value), passed(from, 0, 'chars'), 'both'),
  string: textOf,
  replace: (value, from) => textOf(value).replaceAll(passedText(from, 0, 'old'), () => passedText(from, 1, 'new')),
  split: (value, from) => splitText(textOf(value), passed(from, 0, 'sep') ?? null, passed(from, 1, 'maxsplit')),
  join: (value, from) => {
    const attribute = passed(from, 1, 'attribute');
    const items = itemsOf(value).map((one) => (attribute === undefined || !isDict(one) ? one : one[textOf(attribute)]));
    return items.map(textOf).join(passedText(from, 0, 'd'));
  },
  indent(value, from) {
    const width = passed(from, 0, 'width', 4);
    const by = typeof width === 'string' ? width : ' '.repeat(Number(width));
    const [isFirst, isBlank] = [passed(from, 1, 'first', false), passed(from, 2, 'blank', false)].map(truth);
    const lines = textOf(value).split('\n');
    return lines.map((line, at) => ((at > 0 || isFirst) && (line !== '' || isBlank) ? by + line : line)).join('\n');
  },
  comment(value, from) {
    const mark = passedText(from, 1, 'decoration', '# ');
    const lines = textOf(value).replace(/\n$/, '').split('\n');
    return [mark.trimEnd(), ...lines.map((line) => (mark + line).trimEnd()), mark.trimEnd()].join('\n');
  },
  format: (value, { args }) => formatted(textOf(value), args),
  quote: (value) => {
    const text = textOf(value);
    return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;
  },
  wordcount: (value) => splitText(textOf(value), null).length,
  truncate(value, from) {
    const [text, length] = [textOf(value), Number(passed(from, 0, 'length', 255))];
    const end = passedText(from, 2, 'end', '...');
    return text.length <= length + 5 ? text : text.slice(0, length - end.length) + end;
  },
};

/** As C's printf, for what playbooks write: `%s %d %05.2f %x`. */
function formatted(text: string, args: readonly unknown[]): string {
  let next = 0;
  return text.replace(/%(?:%|([-0+ ]*)(\d*)(?:\.(\d+))?([a-zA-Z]))/g, (all, flags, width, digits, kind) => {
    if (all === '%%') return '%';
    if (next >= args.length) throw new TemplateError(`there is no value for ${all}`);
    const filled = one(kind, args[next++], digits, all);
    if (flags.includes('-')) return filled.padEnd(Number(width));
    if (!flags.includes('0') || kind === 's') return filled.padStart(Number(width));
    const sign = filled.startsWith('-') ? '-' : '';
    return sign + filled.slice(sign.length).padStart(Number(width) - sign.length, '0');
  });
}

function one(kind: string, value: unknown, digits: string | undefined, all: string): string {
  if (kind === 's') return digits === undefined ? textOf(value) : textOf(value).slice(0, Number(digits));
  if (kind === 'r') return repr(value);
  if (typeof value !== 'number') throw new TemplateError(`${repr(value)} is no number, which ${all} wants`);
  if (kind === 'd' || kind === 'i') return String(Math.trunc(value));
  if (kind === 'f') return value.toFixed(Number(digits ?? 6));
  if (kind === 'x') return Math.trunc(value).toString(16);
  if (kind === 'X') return Math.trunc(value).toString(16).toUpperCase();
  if (kind === 'o') return Math.trunc(value).toString(8);
  throw new TemplateError(`${all} is not known here`);
}

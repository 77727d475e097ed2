/** Filters of mappings, and between data and text: JSON, YAML, base64, hashes, paths. */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { parse, stringify } from 'yaml';
import { type Filters, passed, passedText } from './filter-arguments.ts';
import {
  compare,
  type Dict,
  entriesOf,
  isDict,
  isEqual,
  itemOf,
  itemsOf,
  repr,
  textOf,
  truth,
  Undefined,
} from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const DATA_FILTERS: Filters = {
  default: (value, from) => {
    const isMissing = value instanceof Undefined || (truth(passed(from, 1, 'boolean', false)) && !truth(value));
    return isMissing ? passed(from, 0, 'default_value', '') : value;
  },
  mandatory: (value, from) => {
    if (value instanceof Undefined) throw new TemplateError(passedText(from, 0, 'msg', `${value.name} is not defined`));
    return value;
  },
  ternary: (value, from) =>
    value === null && from.args.length > 2 ? from.args[2] : truth(value) ? from.args[0] : from.args[1],
  bool: (value) => (typeof value === 'string' ? /^(?:yes|on|1|true)$/i.test(value) : value === true || value === 1),
  type_debug: (value) => typeName(value),
  dict2items: (value, from) => {
    const [key, name] = [passedText(from, 0, 'key_name', 'key'), passedText(from, 1, 'value_name', 'value')];
    return dictOf(value).map(([one, item]) => ({ [key]: one, [name]: item }));
  },
  items2dict: (value, from) => {
    const [key, name] = [passedText(from, 0, 'key_name', 'key'), passedText(from, 1, 'value_name', 'value')];
    return Object.fromEntries(itemsOf(value).map((one) => [textOf(itemOf(one, key)), itemOf(one, name)]));
  },
  dictsort: (value) => dictOf(value).sort(([left], [right]) => compare(left.toLowerCase(), right.toLowerCase())),
  items: dictOf,
  combine: (value, { args, named }) => {
    const isDeep = truth(named['recursive'] ?? false);
    return args.flat().reduce<Dict>((whole, one) => merged(whole, Object.fromEntries(dictOf(one)), isDeep), {
      ...Object.fromEntries(dictOf(value)),
    });
  },
  extract: (value, { args }) => args.slice(1).flat().reduce(itemOf, itemOf(args[0], value)),
  to_json: (value) => json(value),
  to_nice_json: (value, from) => nice(value, Number(passed(from, 0, 'indent', 4)), ''),
  tojson: (value) => json(value),
  from_json: (value) => parsed(() => JSON.parse(textOf(value)), 'JSON'),
  to_yaml: (value) => stringify(value, { collectionStyle: 'any', lineWidth: 0 }),
  to_nice_yaml: (value, from) =>
    stringify(value, { indent: Number(passed(from, 0, 'indent', 4)), indentSeq: false, lineWidth: 0 }),
  from_yaml: (value) => parsed(() => parse(textOf(value)), 'YAML'),
  b64encode: (value) => Buffer.from(textOf(value)).toString('base64'),
  b64decode: (value) => Buffer.from(textOf(value), 'base64').toString(),
  hash: (value, from) => digest(textOf(value), passedText(from, 0, 'hashtype', 'sha1')),
  md5: (value) => digest(textOf(value), 'md5'),
  sha1: (value) => digest(textOf(value), 'sha1'),
  checksum: (value) => digest(textOf(value), 'sha1'),
  urlencode: (value) => encodeURIComponent(textOf(value)).replaceAll('%2F', '/'),
  basename: (value) => textOf(value).split('/').at(-1),
  dirname: (value) => textOf(value).replace(/\/?[^/]*$/, '') || (textOf(value).startsWith('/') ? '/' : ''),
  splitext: (value) => {
    const { length } = posix.extname(textOf(value));
    return [textOf(value).slice(0, textOf(value).length - length), textOf(value).slice(textOf(value).length - length)];
  },
};

function dictOf(value: unknown): [string, unknown][] {
  if (value instanceof Undefined) throw new TemplateError(`${value.name} is not defined`);
  if (!isDict(value)) throw new TemplateError(`${repr(value)} is no mapping`);
  return entriesOf(value);
}

function merged(left: Dict, right: Dict, isDeep: boolean): Dict {
  const whole: Record<string, unknown> = { ...left };
  for (const [key, value] of Object.entries(right)) {
    const before = Object.hasOwn(whole, key) ? whole[key] : undefined;
    whole[key] =
      isDeep && isDict(before) && isDict(value) && !isEqual(before, value) ? merged(before, value, true) : value;
  }
  return whole;
}

/** Python's spacing: `{"a": [1, 2]}`. */
export function json(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(json).join(', ')}]`;
  if (value instanceof Undefined) throw new TemplateError(`${value.name} is not defined`);
  if (!isDict(value)) return ascii(JSON.stringify(value));
  return `{${entriesOf(value)
    .map(([key, one]) => `${ascii(JSON.stringify(key))}: ${json(one)}`)
    .join(', ')}}`;
}

/** Keys in order, as Ansible has it there. */
function nice(value: unknown, indent: number, margin: string): string {
  const inner = margin + ' '.repeat(indent);
  const lines = Array.isArray(value)
    ? value.map((one) => inner + nice(one, indent, inner))
    : isDict(value)
      ? entriesOf(value)
          .sort(([left], [right]) => compare(left, right))
          .map(([key, one]) => `${inner}${ascii(JSON.stringify(key))}: ${nice(one, indent, inner)}`)
      : [];
  if (lines.length === 0) return json(value);
  const [open, close] = Array.isArray(value) ? '[]' : '{}';
  return `${open}\n${lines.join(',\n')}\n${margin}${close}`;
}

function ascii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

function parsed(read: () => unknown, format: string): unknown {
  try {
    return read();
  } catch (error) {
    throw new TemplateError(`this is no ${format}: ${error instanceof Error ? error.message.split('\n')[0] : error}`);
  }
}

const HASHES = ['md5', 'sha1', 'sha224', 'sha256', 'sha384', 'sha512'];

function digest(text: string, kind: string): string {
  if (!HASHES.includes(kind)) throw new TemplateError(`there is no hash '${kind}' here, but ${HASHES.join(', ')}`);
  return createHash(kind).update(text).digest('hex');
}

function typeName(value: unknown): string {
  if (value === null) return 'NoneType';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'number') return Number.isInteger(value) ? 'int' : 'float';
  return typeof value === 'string'
    ? 'str'
    : Array.isArray(value)
      ? 'list'
      : isDict(value)
        ? 'dict'
        : 'AnsibleUndefined';
}

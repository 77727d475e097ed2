/** Jinja filters for defaults, mappings, JSON, YAML, base64, hashes and paths. */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { parse, stringify } from 'yaml';
import { type Filters, getArgument, getTextArgument } from './filter-arguments.ts';
import {
  compare,
  type Dict,
  getEntries,
  getItem,
  isDict,
  isEqual,
  isTruthy,
  repr,
  toItems,
  toText,
  Undefined,
} from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const DATA_FILTERS: Filters = {
  default: (value, call) => {
    const isMissing =
      value instanceof Undefined || (isTruthy(getArgument(call, 1, 'boolean', false)) && !isTruthy(value));
    return isMissing ? getArgument(call, 0, 'default_value', '') : value;
  },
  mandatory: (value, call) => {
    if (value instanceof Undefined)
      throw new TemplateError(getTextArgument(call, 0, 'msg', `${value.name} is not defined`));
    return value;
  },
  ternary: (value, call) =>
    value === null && call.args.length > 2 ? call.args[2] : isTruthy(value) ? call.args[0] : call.args[1],
  bool: (value) => (typeof value === 'string' ? /^(?:yes|on|1|true)$/i.test(value) : value === true || value === 1),
  type_debug: (value) => getTypeName(value),
  dict2items: (value, call) => {
    const [key, name] = [getTextArgument(call, 0, 'key_name', 'key'), getTextArgument(call, 1, 'value_name', 'value')];
    return requireDictEntries(value).map(([itemKey, item]) => ({ [key]: itemKey, [name]: item }));
  },
  items2dict: (value, call) => {
    const [key, name] = [getTextArgument(call, 0, 'key_name', 'key'), getTextArgument(call, 1, 'value_name', 'value')];
    return Object.fromEntries(toItems(value).map((item) => [toText(getItem(item, key)), getItem(item, name)]));
  },
  dictsort: (value) =>
    requireDictEntries(value).sort(([left], [right]) => compare(left.toLowerCase(), right.toLowerCase())),
  items: requireDictEntries,
  combine: (value, { args, named }) => {
    const isDeep = isTruthy(named['recursive'] ?? false);
    return args
      .flat()
      .reduce<Dict>((result, item) => mergeDicts(result, Object.fromEntries(requireDictEntries(item)), isDeep), {
        ...Object.fromEntries(requireDictEntries(value)),
      });
  },
  extract: (value, { args }) => args.slice(1).flat().reduce(getItem, getItem(args[0], value)),
  to_json: (value) => toPythonJson(value),
  to_nice_json: (value, call) => toNiceJson(value, Number(getArgument(call, 0, 'indent', 4)), ''),
  tojson: (value) => toPythonJson(value),
  from_json: (value) => parseOrThrow(() => JSON.parse(toText(value)), 'JSON'),
  to_yaml: (value) => stringify(value, { collectionStyle: 'any', lineWidth: 0 }),
  to_nice_yaml: (value, call) =>
    stringify(value, { indent: Number(getArgument(call, 0, 'indent', 4)), indentSeq: false, lineWidth: 0 }),
  from_yaml: (value) => parseOrThrow(() => parse(toText(value)), 'YAML'),
  b64encode: (value) => Buffer.from(toText(value)).toString('base64'),
  b64decode: (value) => Buffer.from(toText(value), 'base64').toString(),
  hash: (value, call) => digest(toText(value), getTextArgument(call, 0, 'hashtype', 'sha1')),
  md5: (value) => digest(toText(value), 'md5'),
  sha1: (value) => digest(toText(value), 'sha1'),
  checksum: (value) => digest(toText(value), 'sha1'),
  urlencode: (value) => encodeURIComponent(toText(value)).replaceAll('%2F', '/'),
  basename: (value) => toText(value).split('/').at(-1),
  dirname: (value) => toText(value).replace(/\/?[^/]*$/, '') || (toText(value).startsWith('/') ? '/' : ''),
  splitext: (value) => {
    const { length } = posix.extname(toText(value));
    return [toText(value).slice(0, toText(value).length - length), toText(value).slice(toText(value).length - length)];
  },
};

function requireDictEntries(value: unknown): [string, unknown][] {
  if (value instanceof Undefined) throw new TemplateError(`${value.name} is not defined`);
  if (!isDict(value)) throw new TemplateError(`${repr(value)} is not a mapping`);
  return getEntries(value);
}

function mergeDicts(left: Dict, right: Dict, isDeep: boolean): Dict {
  const result: Record<string, unknown> = { ...left };
  for (const [key, value] of Object.entries(right)) {
    const before = Object.hasOwn(result, key) ? result[key] : undefined;
    result[key] =
      isDeep && isDict(before) && isDict(value) && !isEqual(before, value) ? mergeDicts(before, value, true) : value;
  }
  return result;
}

/** Formats JSON with Python's spacing: `{"a": [1, 2]}`. */
export function toPythonJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(toPythonJson).join(', ')}]`;
  if (value instanceof Undefined) throw new TemplateError(`${value.name} is not defined`);
  if (!isDict(value)) return escapeNonAscii(JSON.stringify(value));
  return `{${getEntries(value)
    .map(([key, item]) => `${escapeNonAscii(JSON.stringify(key))}: ${toPythonJson(item)}`)
    .join(', ')}}`;
}

/** Formats indented JSON with sorted keys, like Ansible's `to_nice_json`. */
function toNiceJson(value: unknown, indent: number, margin: string): string {
  const inner = margin + ' '.repeat(indent);
  const lines = Array.isArray(value)
    ? value.map((item) => inner + toNiceJson(item, indent, inner))
    : isDict(value)
      ? getEntries(value)
          .sort(([left], [right]) => compare(left, right))
          .map(([key, item]) => `${inner}${escapeNonAscii(JSON.stringify(key))}: ${toNiceJson(item, indent, inner)}`)
      : [];
  if (lines.length === 0) return toPythonJson(value);
  const [open, close] = Array.isArray(value) ? '[]' : '{}';
  return `${open}\n${lines.join(',\n')}\n${margin}${close}`;
}

function escapeNonAscii(text: string): string {
  return text.replace(/[\u0080-\uffff]/g, (item) => `\\u${item.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

function parseOrThrow(read: () => unknown, format: string): unknown {
  try {
    return read();
  } catch (error) {
    throw new TemplateError(`invalid ${format}: ${error instanceof Error ? error.message.split('\n')[0] : error}`);
  }
}

const HASHES = ['md5', 'sha1', 'sha224', 'sha256', 'sha384', 'sha512'];

function digest(text: string, kind: string): string {
  if (!HASHES.includes(kind)) throw new TemplateError(`unsupported hash '${kind}'; use one of ${HASHES.join(', ')}`);
  return createHash(kind).update(text).digest('hex');
}

function getTypeName(value: unknown): string {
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

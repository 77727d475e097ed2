/** Jinja filters that use Python regular expressions. */

import { type CallArguments, type Filters, getArgument, getTextArgument } from './filter-arguments.ts';
import { isTruthy, toText } from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const REGEX_FILTERS: Filters = {
  regex_replace(value, call) {
    const maxCount = Number(getArgument(call, 4, 'count', 0)) || Number.POSITIVE_INFINITY;
    const by = compileReplacement(getTextArgument(call, 1, 'replacement'));
    let count = 0;
    const pattern = compilePythonRegex(getTextArgument(call, 0, 'pattern'), getRegexFlags(call, 2));
    return toText(value).replace(pattern, (all, ...groups) => {
      count += 1;
      return count > maxCount ? all : by([all, ...groups]);
    });
  },
  regex_search(value, call) {
    const { args, named } = call;
    const pattern = compilePythonRegex(toText(args[0]), getRegexFlags({ args: [], named }, 9));
    const match = pattern.exec(toText(value));
    const groupReferences = args.slice(1).map(toText);
    if (match === null) return null;
    if (groupReferences.length === 0) return match[0];
    return groupReferences.map((group) => {
      const [, name, index] = /^\\(?:g<(\w+)>|(\d+))$/.exec(group) ?? [];
      return (index === undefined ? match.groups?.[name ?? ''] : match[Number(index)]) ?? null;
    });
  },
  regex_findall: (value, call) =>
    [...toText(value).matchAll(compilePythonRegex(getTextArgument(call, 0, 'regex'), getRegexFlags(call, 1)))].map(
      (match) => (match.length > 2 ? match.slice(1) : (match.at(-1) ?? '')),
    ),
  regex_escape: (value) => toText(value).replace(/[\\^$.*+?()[\]{}|\-#&~\s]/g, '\\$&'),
};

function getRegexFlags(call: CallArguments, index: number): string {
  const isMulti = isTruthy(getArgument(call, index + 1, 'multiline', false));
  return `g${isMulti ? 'm' : ''}${isTruthy(getArgument(call, index, 'ignorecase', false)) ? 'i' : ''}`;
}

/**
 * Compiles a Python regular expression to a JavaScript RegExp. The syntax that differs is translated: named groups,
 * `\A`, `\Z` and leading inline flags.
 */
export function compilePythonRegex(pattern: string, flags: string): RegExp {
  const [, inlineFlags = '', rest = ''] = /^(?:\(\?([ims]+)\))?([\s\S]*)$/.exec(pattern) ?? [];
  const source = rest
    .replaceAll('(?P<', '(?<')
    .replace(/\(\?P=(\w+)\)/g, '\\k<$1>')
    .replace(/\\A/g, '(?<![\\s\\S])')
    .replace(/\\Z/g, '(?![\\s\\S])');
  try {
    return new RegExp(source, [...new Set(flags + inlineFlags)].join(''));
  } catch {
    throw new TemplateError(`'${pattern}' is not a valid regular expression`);
  }
}

const ESCAPED: Readonly<Record<string, string>> = { n: '\n', t: '\t', '\\': '\\' };

/**
 * Returns a function that builds the replacement for a regex match. In `text`, `\1` and `\g<name>` refer to groups of
 * the match.
 */
function compileReplacement(text: string): (match: readonly unknown[]) => string {
  return (match) => {
    const named = match.at(-1);
    const groups = typeof named === 'object' && named !== null ? (named as Readonly<Record<string, unknown>>) : {};
    return text.replace(/\\(?:(\d)|g<(\w+)>|([nt\\]))/g, (_all, index, name, other) => {
      if (other !== undefined) return ESCAPED[other] ?? '';
      const group = index ?? name;
      return String((/^\d+$/.test(group) ? match[Number(group)] : groups[group]) ?? '');
    });
  };
}

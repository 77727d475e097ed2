/** Filters of regular expressions, which are Python's. */

import { type Filters, type Passed, passed, passedText } from './filter-arguments.ts';
import { textOf, truth } from './python-values.ts';
import { TemplateError } from './template-error.ts';

export const REGEX_FILTERS: Filters = {
  regex_replace(value, from) {
    const most = Number(passed(from, 4, 'count', 0)) || Number.POSITIVE_INFINITY;
    const by = replacementOf(passedText(from, 1, 'replacement'));
    let count = 0;
    const pattern = regexOf(passedText(from, 0, 'pattern'), flagsOf(from, 2));
    return textOf(value).replace(pattern, (all, ...groups) => {
      count += 1;
      return count > most ? all : by([all, ...groups]);
    });
  },
  regex_search(value, from) {
    const { args, named } = from;
    const pattern = regexOf(textOf(args[0]), flagsOf({ args: [], named }, 9));
    const match = pattern.exec(textOf(value));
    const wanted = args.slice(1).map(textOf);
    if (match === null) return null;
    if (wanted.length === 0) return match[0];
    return wanted.map((group) => {
      const [, name, index] = /^\\(?:g<(\w+)>|(\d+))$/.exec(group) ?? [];
      return (index === undefined ? match.groups?.[name ?? ''] : match[Number(index)]) ?? null;
    });
  },
  regex_findall: (value, from) =>
    [...textOf(value).matchAll(regexOf(passedText(from, 0, 'regex'), flagsOf(from, 1)))].map((match) =>
      match.length > 2 ? match.slice(1) : (match.at(-1) ?? ''),
    ),
  regex_escape: (value) => textOf(value).replace(/[\\^$.*+?()[\]{}|\-#&~\s]/g, '\\$&'),
};

function flagsOf(from: Passed, index: number): string {
  const isMulti = truth(passed(from, index + 1, 'multiline', false));
  return `g${isMulti ? 'm' : ''}${truth(passed(from, index, 'ignorecase', false)) ? 'i' : ''}`;
}

/** Python's syntax where it differs: names of groups, both ends of a text, and flags at the beginning. */
export function regexOf(pattern: string, flags: string): RegExp {
  const [, own = '', rest = ''] = /^(?:\(\?([ims]+)\))?([\s\S]*)$/.exec(pattern) ?? [];
  const source = rest
    .replaceAll('(?P<', '(?<')
    .replace(/\(\?P=(\w+)\)/g, '\\k<$1>')
    .replace(/\\A/g, '(?<![\\s\\S])')
    .replace(/\\Z/g, '(?![\\s\\S])');
  try {
    return new RegExp(source, [...new Set(flags + own)].join(''));
  } catch {
    throw new TemplateError(`'${pattern}' is no regular expression`);
  }
}

const ESCAPED: Readonly<Record<string, string>> = { n: '\n', t: '\t', '\\': '\\' };

/** `\1` and `\g<name>` stand for groups. */
function replacementOf(text: string): (match: readonly unknown[]) => string {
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

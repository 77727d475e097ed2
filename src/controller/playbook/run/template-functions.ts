/** The global functions that templates can call, such as `range` and `lookup`. */

import type { Dict } from '../../../model/config/parser/ansible-values.ts';
import { INPUT_LIMITS } from '../../../model/input-limits.ts';
import { buildDict } from '../jinja/data-filters.ts';
import type { Callable } from '../jinja/evaluate.ts';
import { bindArguments, type CallArguments } from '../jinja/filter-arguments.ts';
import { toIndex } from '../jinja/python-numbers.ts';
import { getEntries, isDict, isTruthy, toItems, toStr } from '../jinja/python-values.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { joinText, spendCharacters, spendItems } from '../jinja/work-limits.ts';
import type { PlayOptions } from './playbook-run-state.ts';

/** The value of the `omit` variable, as in `default(omit)`. An argument with this value is treated as not given. */
export const OMIT = '__omit_this_argument__';

type LookupOptions = Pick<PlayOptions, 'environment' | 'localFile'>;

export const TEMPLATE_FUNCTIONS: Readonly<Record<string, (options: LookupOptions) => Callable>> = {
  range: () => ({ call: createRange }),
  dict: () => ({ call: collectEntries }),
  namespace: () => ({ call: collectEntries }),
  lookup: (options) => ({ call: (call) => runLookup(options, call, false) }),
  query: (options) => ({ call: (call) => runLookup(options, call, true) }),
  q: (options) => ({ call: (call) => runLookup(options, call, true) }),
};

function createRange(call: CallArguments): number[] {
  const [first, last, written = 1] = bindArguments('range', 'start stop? step?', call);
  const [from, to, step] = [last === undefined ? 0 : toIndex(first), toIndex(last ?? first), toIndex(written)];
  if (step === 0) throw new TemplateError('the step of range() must not be 0');
  const length = Math.max(0, Math.ceil((to - from) / step));
  spendItems(length);
  const numbers = new Array<number>(length);
  for (let at = 0; at < length; at += 1) numbers[at] = from + at * step;
  return numbers;
}

function collectEntries(call: CallArguments): Dict {
  const [items = [], named] = bindArguments('dict', 'iterable? **', call);
  return buildDict([...(isDict(items) ? getEntries(items) : toItems(items)), ...getEntries(named as Dict)]);
}

function runLookup({ environment, localFile }: LookupOptions, call: CallArguments, isQuery: boolean): unknown {
  const kind = toStr(call.args[0] ?? '').replace(/^ansible\.builtin\./, '');
  if (kind !== 'env' && kind !== 'file')
    throw new TemplateError(`unsupported lookup '${kind}'; the supported lookups are env and file`);
  const parameters = kind === 'env' ? 'name * wantlist? default?' : 'name * wantlist?';
  const [, terms, wantsList = isQuery, fallback = ''] = bindArguments(`the lookup ${kind}`, parameters, call);
  const values = toItems(terms).map((term) => {
    if (kind === 'file') return readLookupFile(localFile, toStr(term));
    return Object.hasOwn(environment, toStr(term)) ? environment[toStr(term)] : fallback;
  });
  return isTruthy(wantsList) ? values : values.length === 1 ? values[0] : joinText(values.map(toStr), ',');
}

function readLookupFile(localFile: LookupOptions['localFile'], name: string): string {
  try {
    const { text } = localFile(name, ['files'], INPUT_LIMITS.fileBytes);
    if (text === null) throw new Error(`${name} is not a text file`);
    spendCharacters(text.length);
    return text.trimEnd();
  } catch (error) {
    throw new TemplateError(error instanceof Error ? error.message : String(error));
  }
}

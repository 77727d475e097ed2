/** The global functions that templates can call, such as `range` and `lookup`. */

import type { Callable } from '../jinja/evaluate.ts';
import { toText } from '../jinja/python-values.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { PlayOptions } from './playbook-run-state.ts';

/** The value of the `omit` variable, as in `default(omit)`. An argument with this value is treated as not given. */
export const OMIT = '__omit_this_argument__';

type LookupOptions = Pick<PlayOptions, 'environment' | 'localFile'>;

export const TEMPLATE_FUNCTIONS: Readonly<Record<string, (options: LookupOptions) => Callable>> = {
  range: () => ({
    call({ args }) {
      const [first = 0, last, step = 1] = args.map(Number);
      const [from, to] = last === undefined ? [0, first] : [first, last];
      const length = Math.max(0, Math.ceil((to - from) / (step || 1)));
      if (length > 1_000_000) throw new TemplateError('range() would produce too many numbers');
      return Array.from({ length }, (_item, at) => from + at * step);
    },
  }),
  dict: () => ({ call: ({ named }) => ({ ...named }) }),
  namespace: () => ({ call: ({ named }) => ({ ...named }) }),
  lookup: (options) => ({ call: ({ args }) => runLookup(options, args).join(',') }),
  query: (options) => ({ call: ({ args }) => runLookup(options, args) }),
  q: (options) => ({ call: ({ args }) => runLookup(options, args) }),
};

function runLookup({ environment, localFile }: LookupOptions, [plugin, ...terms]: readonly unknown[]): string[] {
  const kind = toText(plugin).replace(/^ansible\.builtin\./, '');
  if (kind === 'env') return terms.map((term) => environment[toText(term)] ?? '');
  if (kind === 'file') return terms.map((term) => readLookupFile(localFile, toText(term)));
  throw new TemplateError(`unsupported lookup '${kind}'; the supported lookups are env and file`);
}

function readLookupFile(localFile: LookupOptions['localFile'], name: string): string {
  try {
    const { text } = localFile(name, ['files']);
    if (text === null) throw new Error(`${name} is not a text file`);
    return text.trimEnd();
  } catch (error) {
    throw new TemplateError(error instanceof Error ? error.message : String(error));
  }
}

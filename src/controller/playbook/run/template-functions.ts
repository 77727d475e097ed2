/** Functions that expressions may call. */

import type { Callable } from '../jinja/evaluate.ts';
import { textOf } from '../jinja/python-values.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { PlayOptions } from './run-context.ts';

/** An argument with this value is as good as not written: `default(omit)`. */
export const OMIT = '__omit_this_argument__';

type Needs = Pick<PlayOptions, 'environment' | 'localFile'>;

export const FUNCTIONS: Readonly<Record<string, (needs: Needs) => Callable>> = {
  range: () => ({
    call({ args }) {
      const [first = 0, last, step = 1] = args.map(Number);
      const [from, to] = last === undefined ? [0, first] : [first, last];
      const length = Math.max(0, Math.ceil((to - from) / (step || 1)));
      if (length > 1_000_000) throw new TemplateError('the range is too long');
      return Array.from({ length }, (_one, at) => from + at * step);
    },
  }),
  dict: () => ({ call: ({ named }) => ({ ...named }) }),
  namespace: () => ({ call: ({ named }) => ({ ...named }) }),
  lookup: (needs) => ({ call: ({ args }) => looked(needs, args).join(',') }),
  query: (needs) => ({ call: ({ args }) => looked(needs, args) }),
  q: (needs) => ({ call: ({ args }) => looked(needs, args) }),
};

function looked({ environment, localFile }: Needs, [plugin, ...terms]: readonly unknown[]): string[] {
  const kind = textOf(plugin).replace(/^ansible\.builtin\./, '');
  if (kind === 'env') return terms.map((term) => environment[textOf(term)] ?? '');
  if (kind === 'file') return terms.map((term) => fileText(localFile, textOf(term)));
  throw new TemplateError(`there is no lookup '${kind}' here, but env and file`);
}

function fileText(localFile: Needs['localFile'], name: string): string {
  try {
    const { text } = localFile(name, ['files']);
    if (text === null) throw new Error(`${name} is no text`);
    return text.trimEnd();
  } catch (error) {
    throw new TemplateError(error instanceof Error ? error.message : String(error));
  }
}

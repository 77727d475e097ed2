/** Lets Node import the components of `top`. It strips types by itself, but does not know JSX. */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { transformSync } from 'esbuild';

registerHooks({
  load(url, context, nextLoad) {
    if (!url.endsWith('.tsx')) return nextLoad(url, context);
    const options = { loader: 'tsx', jsx: 'automatic', sourcefile: url, sourcemap: 'inline' } as const;
    return {
      format: 'module',
      source: transformSync(readFileSync(new URL(url), 'utf8'), options).code,
      shortCircuit: true,
    };
  },
});

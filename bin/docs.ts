/** `npm run docs`: writes the reference pages that are generated from the code. */
import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { GENERATED_PAGES } from './reference/generated-pages.ts';

for (const [path, render] of Object.entries(GENERATED_PAGES)) {
  await writeFile(resolve(import.meta.dirname, '..', path), await render());
  console.log(`wrote ${path}`);
}

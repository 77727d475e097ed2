/** Reads the pages of the manual and their code blocks. */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

export const ROOT = resolve(import.meta.dirname, '../..');
export const PAGES = ['README.md', ...globSync('docs/**/*.md', { cwd: ROOT }).sort()];
const FENCED_BLOCK = /^( *)```(\w*)\n(.*?)^\1```$/gms;

export function read(path: string): string {
  return readFileSync(resolve(ROOT, path), 'utf8');
}

export function readProse(page: string): string {
  return read(page).replaceAll(FENCED_BLOCK, '');
}

export function listBlocks(page: string, ...languages: string[]) {
  const text = read(page);
  return [...text.matchAll(FENCED_BLOCK)]
    .map(({ index, 1: indent = '', 2: language = '', 3: body = '' }) => ({
      place: `${page}:${text.slice(0, index).split('\n').length}`,
      language,
      body: body.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
    }))
    .filter(({ language }) => languages.includes(language));
}

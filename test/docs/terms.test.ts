/** Keeps the vocabulary of the guide small. Code and link targets do not count, because they quote names and messages. */
import { expect, it } from 'vitest';
import { PAGES, read, readProse } from './pages.ts';

const FOR_DEVELOPERS = /README|architecture|contributing|measurements/;
const GUIDE = PAGES.filter((page) => /^docs\/[^/]+$/.test(page) && !FOR_DEVELOPERS.test(page));
const FIRST_HOUR = [...read('docs/README.md').matchAll(/^\d\. \[.*?\]\((.*?)\)/gm)].map(([, page]) => `docs/${page}`);

/** These terms mean what they mean in everyday English. */
const PLAIN_WORDS = ['Block', 'Controller', 'Event', 'FAULT', 'History', 'Path', 'Release', 'Rest'];

function listTerms(heading) {
  const section = read('docs/reference/glossary.md').split(`\n## ${heading}\n`)[1].split('\n## ')[0];
  const rows = [...section.matchAll(/^\| (.*?) \|/gm)].slice(1);
  return rows.flatMap(([, names]) => names.split(', ')).filter((term) => !PLAIN_WORDS.includes(term));
}

function findTerms(page, terms) {
  const prose = readProse(page)
    .replaceAll(/`[^`]*`|\]\([^)]*\)/g, '')
    .replaceAll(/\s+/g, ' ');
  return terms.filter((term) => new RegExp(`\\b${term}s?\\b`, 'i').test(prose));
}

it('the first hour has five pages, which use only the basic terms', () => {
  expect(FIRST_HOUR).toHaveLength(5);
  expect(FIRST_HOUR.flatMap((page) => findTerms(page, listTerms('Further terms of the guide')))).toEqual([]);
  expect(findTerms('docs/first-cluster.md', listTerms('Basic terms'))).toContain('Realserver');
});

it.each(GUIDE)('%s uses no term of the reference', (page) => {
  expect(findTerms(page, listTerms('Terms of the reference'))).toEqual([]);
});

/** Access to the files that each release wrote. See fixtures/README.md for their origin. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const RELEASED_COMMITS = { '0.1.0': 'e46a328', '0.6.0': '4348aff3', '0.17.0': '2e1d95ee', '0.27.0': '1e662edd' };

export function openFixtures(release: string) {
  const getFixturePath = (name = '') => join(import.meta.dirname, 'fixtures', release, name);
  const readFixture = (name: string) => readFileSync(getFixturePath(name), 'utf8');
  return {
    release,
    getFixturePath,
    readFixture,
    readJsonFixture: (name: string) => JSON.parse(readFixture(name)),
    readFixtureLines: (name: string) => readFixture(name).trimEnd().split('\n'),
  };
}

export const RELEASES = Object.keys(RELEASED_COMMITS).map(openFixtures);

/** Lists the paths of all fields in a JSON value, such as `.hosts[].outcome`. */
export function listJsonFields(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return [...new Set(value.flatMap((item) => listJsonFields(item, `${path}[]`)))];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => [`${path}.${key}`, ...listJsonFields(item, `${path}.${key}`)]);
}

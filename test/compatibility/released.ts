/** Access to the files that release 0.1.0 wrote. See fixtures/README.md for their origin. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export function getFixturePath(name = '') {
  return join(import.meta.dirname, 'fixtures/0.1.0', name);
}

export function readFixture(name: string) {
  return readFileSync(getFixturePath(name), 'utf8');
}

export function readJsonFixture(name: string) {
  return JSON.parse(readFixture(name));
}

export function readFixtureLines(name: string) {
  return readFixture(name).trimEnd().split('\n');
}

/** Lists the paths of all fields in a JSON value, such as `.hosts[].outcome`. */
export function listJsonFields(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return [...new Set(value.flatMap((item) => listJsonFields(item, `${path}[]`)))];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => [`${path}.${key}`, ...listJsonFields(item, `${path}.${key}`)]);
}

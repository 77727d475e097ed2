/** Gives each test a copy of a director's files, because some stores rewrite or delete what they cannot read. */
import { randomUUID } from 'node:crypto';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import { Journal } from '../../src/agent/runtime/journal.ts';
import type { openFixtures } from './released.ts';

/** For each release, a moment at which the recorded holds, drains and blocks had not expired. */
const RECORDED_AT_MS = {
  '0.1.0': 1_798_230_900_000,
  '0.6.0': 1_798_376_000_000,
  '0.17.0': 1_798_779_700_000,
  '0.27.0': 1_798_992_220_000,
};

/** A test fails if a store logs anything. */
export function copyStoredFiles({ release, getFixturePath }: ReturnType<typeof openFixtures>) {
  const folder = join(tmpdir(), `lvsctl-compatibility-${randomUUID()}`);
  const wall = () => RECORDED_AT_MS[release];
  const log: string[] = [];
  beforeEach(() => {
    cpSync(getFixturePath('director/state'), folder, { recursive: true });
    cpSync(getFixturePath('director/run'), folder, { recursive: true });
  });
  afterEach(() => {
    rmSync(folder, { recursive: true });
    expect(log.splice(0)).toEqual([]);
  });
  const readStored = (name: string) => JSON.parse(readFileSync(join(folder, name), 'utf8'));
  return { folder, journal: new Journal((line) => log.push(line), wall), log, wall, readStored };
}

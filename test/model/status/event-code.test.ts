import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { EVENT_KINDS } from '../../../src/model/status/event.ts';
import { EVENT_CODES, type EventCode, getEventKind } from '../../../src/model/status/event-code.ts';

const CODES = Object.keys(EVENT_CODES) as EventCode[];

it('every code has the form <kind>.<snake_case>', () => {
  expect(CODES.filter((code) => !/^[a-z]+\.[a-z]+(_[a-z]+)*$/.test(code))).toEqual([]);
  expect(new Set(CODES.map(getEventKind))).toEqual(new Set(EVENT_KINDS));
});

it('every code is used by the agent', () => {
  const files = globSync(resolve(import.meta.dirname, '../../../src/agent/**/*.ts'));
  const source = files.map((file) => readFileSync(file, 'utf8')).join('\n');
  expect(CODES.filter((code) => !source.includes(`'${code}'`))).toEqual([]);
});

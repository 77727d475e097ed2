import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Spool } from '../../../../src/agent/notify/alerts/spool.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { alert } from './alert-fixture.ts';

let folder: string;
let lines: string[];
let nowMs: number;
beforeEach(() => {
  folder = join(mkdtempSync(join(tmpdir(), 'spool-')), 'alerts');
  lines = [];
  nowMs = alert('').at + 30 * 24 * 3_600_000;
});
afterEach(() => rmSync(join(folder, '..'), { recursive: true }));

const journal = () =>
  new Journal(
    (line) => lines.push(line),
    () => nowMs,
  );
const openSpool = () => new Spool(createRuntime({ folder, journal: journal(), wall: () => nowMs }));
const ids = (spool: Spool, channel: 'mail' | 'webhook' = 'mail') => spool.pending(channel).map(({ id }) => id);

it('keeps alerts in order, in private files, until every channel has delivered them', async () => {
  const spool = openSpool();
  for (const id of ['c', 'a', 'b']) await spool.add(alert(id), ['mail', 'webhook']);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
  for (const file of readdirSync(folder)) expect(statSync(join(folder, file)).mode & 0o777).toBe(0o600);
  spool.markDelivered(new Set(['c', 'b']), 'mail');
  await spool.flush();
  const second = openSpool();
  expect([ids(second), ids(second, 'webhook')]).toEqual([['a'], ['c', 'a', 'b']]);
  await second.add(alert('d'), ['webhook']);
  second.markDelivered(new Set(['a', 'b', 'c']), 'webhook');
  second.markDelivered(new Set(['a']), 'mail');
  await second.flush();
  expect(readdirSync(folder)).toEqual(['000000000004-d.json']);
});

it('drops and logs the oldest alerts above 1,000 and those older than three days', async () => {
  const spool = openSpool();
  for (let index = 0; index < 1_003; index++) void spool.add(alert(`n${index}`), ['mail']);
  await spool.flush();
  expect(ids(spool)).toHaveLength(1_000);
  expect(ids(openSpool())[0]).toBe('n3');
  expect(lines.at(-1)).toMatch(/^<3>dropped 1 alert: the queue is full \(limit 1000\)/);
  nowMs += 3 * 24 * 3_600_000 + 1;
  spool.expire();
  await spool.flush();
  expect([ids(spool), readdirSync(folder)]).toEqual([[], []]);
  expect(lines.at(-1)).toMatch(/^<3>dropped 1000 alerts: not delivered within three days/);
});

it('sets corrupt or foreign files aside', async () => {
  await openSpool().add(alert('good'), ['mail']);
  writeFileSync(join(folder, '000000000009-half.json'), '{"alert": {"schema": 1');
  writeFileSync(join(folder, '000000000010-odd.json'), '{"alert": {}, "pending": ["mail"]}');
  writeFileSync(join(folder, '000000000011-x.json.new'), '');
  mkdirSync(join(folder, 'folder'));
  const spool = openSpool();
  expect(ids(spool)).toEqual(['good']);
  expect(readdirSync(folder)).toHaveLength(1);
  expect(lines).toHaveLength(4);
  expect(readdirSync(join(folder, '..')).filter((name) => name.endsWith('.unreadable-1'))).toHaveLength(4);
  expect(readFileSync(`${folder}-000000000009-half.json.unreadable-1`, 'utf8')).toBe('{"alert": {"schema": 1');
});

it('drops pending alerts for a channel that is no longer configured', async () => {
  const spool = openSpool();
  await spool.add(alert('1'), ['mail', 'webhook']);
  spool.abandon('mail');
  spool.abandon('mail');
  await spool.flush();
  expect([ids(spool), ids(spool, 'webhook')]).toEqual([[], ['1']]);
  expect(lines).toHaveLength(1);
  expect(readFileSync(join(folder, readdirSync(folder)[0]!), 'utf8')).toContain('"pending":["webhook"]');
});

it('keeps alerts in memory if writes fail, and logs the error once', async () => {
  writeFileSync(folder, '');
  const spool = openSpool();
  await spool.add(alert('1'), ['mail']);
  await spool.add(alert('2'), ['mail']);
  expect(ids(spool)).toEqual(['1', '2']);
  expect(lines.filter((line) => line.includes('cannot save pending alerts'))).toHaveLength(1);
});

it('finds the newest alert for a subject', async () => {
  const spool = openSpool();
  await spool.add(alert('1'), ['mail']);
  await spool.add(alert('2', { to: 'FAULT' }), ['mail']);
  await spool.add(alert('3', { name: 'inside' }), ['mail']);
  expect(spool.findNewest(alert('x'))?.id).toBe('2');
  expect(spool.findNewest(alert('x', { kind: 'group' }))).toBeUndefined();
});

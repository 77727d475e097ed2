import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { EventFile } from '../../../src/agent/runtime/event-file.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { createRuntime } from '../runtime-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-events-'));
afterAll(() => rmSync(folder, { recursive: true }));

function openJournal(name: string, errors: string[] = []) {
  const file = new EventFile(createRuntime(), join(folder, name), (message) => errors.push(message));
  return {
    file,
    journal: new Journal(
      () => {},
      () => 1_000,
      file,
    ),
  };
}

it('keeps events and sequence numbers across a restart, even after a partly written line', async () => {
  const before = openJournal('a');
  before.journal.record('info', 'agent.peer_lost', 'one');
  before.journal.record('notice', 'vrrp.transition', 'two', { instance: 'public' });
  await before.file.close();
  appendFileSync(join(folder, 'a'), '{"seq":3,"at":1');
  const after = openJournal('a');
  after.journal.record('info', 'agent.peer_lost', 'three');
  expect(after.journal.since(0).map(({ seq, message }) => [seq, message])).toEqual([
    [1, 'one'],
    [2, 'two'],
    [3, 'three'],
  ]);
  expect(after.journal.since(2)).toHaveLength(1);
  await after.file.close();
  expect(readFileSync(join(folder, 'a'), 'utf8')).toContain('"at":1\n{"seq":3,');
  expect(openJournal('a').journal.since(2)).toMatchObject([{ message: 'three' }]);
});

it('finds an event that an older release appended to a partly written line', () => {
  const event = { seq: 3, at: 1, message: 'three', fields: {} };
  appendFileSync(join(folder, 'glued'), `{"seq":2,"at${JSON.stringify(event)}\n`);
  expect(openJournal('glued').journal.since(0)).toEqual([event]);
});

it('saves the events of a failed write later', async () => {
  const { file, journal } = openJournal('late');
  mkdirSync(join(folder, 'late'));
  journal.record('info', 'agent.peer_lost', 'one');
  await file.close();
  rmSync(join(folder, 'late'), { recursive: true });
  await file.close();
  expect(openJournal('late').journal.since(0)).toMatchObject([{ message: 'one' }]);
});

it('sets an unreadable file aside, and saves new events under the old name', async () => {
  const path = join(folder, 'events.jsonl');
  // A link to itself is unreadable even for root.
  symlinkSync('events.jsonl', path);
  const errors = [];
  const { file, journal } = openJournal('events.jsonl', errors);
  journal.record('info', 'agent.peer_lost', 'one');
  await file.close();
  expect(readlinkSync(`${path}.unreadable-1`)).toBe('events.jsonl');
  expect(openJournal('events.jsonl', errors).journal.since(0)).toMatchObject([{ message: 'one' }]);
  expect(errors).toEqual([expect.stringContaining(`the file is kept as ${path}.unreadable-1`)]);
});

it('keeps the last 1,000 events and limits the file size', async () => {
  for (let run = 0; run < 5; run++) {
    const { file, journal } = openJournal('b');
    for (let index = 0; index < 700; index++) journal.record('info', 'agent.peer_lost', `${run} ${index}`);
    await file.close();
  }
  const { journal } = openJournal('b');
  expect(journal.since(0)).toHaveLength(1_000);
  expect(journal.since(0).at(-1)).toMatchObject({ seq: 3_500, message: '4 699' });
  const lines = ['b', 'b.1'].map((name) => readFileSync(join(folder, name), 'utf8').split('\n').length);
  expect(Math.max(...lines)).toBeLessThan(2_000);
});

it('reports a write error once and keeps recording events', async () => {
  const errors: string[] = [];
  const { file, journal } = openJournal('a/b', errors);
  journal.record('info', 'agent.peer_lost', 'one');
  await file.close();
  journal.record('info', 'agent.peer_lost', 'two');
  await file.close();
  expect(errors).toEqual([expect.stringContaining('cannot save events to disk: ')]);
  expect(journal.since(0)).toHaveLength(2);
});

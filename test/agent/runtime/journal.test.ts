import { expect, it } from 'vitest';
import { Journal } from '../../../src/agent/runtime/journal.ts';

function journal() {
  const lines: string[] = [];
  return {
    lines,
    journal: new Journal(
      (line) => lines.push(line),
      () => 1_000,
    ),
  };
}

it('writes a line with a priority prefix and quotes field values where necessary', () => {
  const { lines, journal: events } = journal();
  events.log('warning', 'check.realserver_down', 'web1 is down', { realserver: 'web1', cause: 'two words', port: 80 });
  expect(lines).toEqual([
    '<4>web1 is down kind=check code=check.realserver_down realserver=web1 cause="two words" port=80\n',
  ]);
});

it("prevents a realserver's response from injecting log lines", () => {
  const { lines, journal: events } = journal();
  events.log('info', 'check.realserver_down', 'answered 500 a\n<0>everything is broken\u001b[2J', { field: 'x\n<0>y' });
  expect(lines).toEqual([
    '<6>answered 500 a <0>everything is broken [2J kind=check code=check.realserver_down field="x\\n<0>y"\n',
  ]);
});

it('keeps the last 1,000 events in order and notifies subscribers until they unsubscribe', () => {
  const { journal: events } = journal();
  const seen: number[] = [];
  const stop = events.subscribe(({ seq }) => seen.push(seq));
  for (let index = 0; index < 1_500; index++) events.record('info', 'agent.peer_lost', `event ${index}`);
  stop();
  events.record('info', 'agent.peer_lost', 'unheard');
  expect(seen).toHaveLength(1_500);
  expect(events.since(0)).toHaveLength(1_000);
  expect(events.since(0)[0]?.seq).toBe(502);
  expect(events.since(1_500).map(({ message }) => message)).toEqual(['unheard']);
});

it('derives the kind of an event from its code', () => {
  const event = journal().journal.record('info', 'ipvs.external_change', 'corrected');
  expect(event).toMatchObject({ level: 'info', kind: 'ipvs', code: 'ipvs.external_change', message: 'corrected' });
});

import { expect, it } from 'vitest';
import { createTheme } from '../../../../src/controller/tui/layout/theme.ts';
import type { AgentEvent } from '../../../../src/model/status/event.ts';
import { createClusterWith, pressKeys, renderText } from '../screen-fixture.ts';

function createTransition(seq: number, director: string, instance: string, from: string, to: string): AgentEvent {
  const message = `${instance}: ${from} → ${to} (cause ${seq})`;
  return { seq, at: seq * 1_000, director, level: 'notice', kind: 'vrrp', message, fields: { instance, from, to } };
}

const events = [
  createTransition(1, 'lb2', 'v0', 'MASTER', 'BACKUP'),
  createTransition(2, 'lb1', 'v0', 'BACKUP', 'MASTER'),
  createTransition(3, 'lb1', 'v1', 'BACKUP', 'FAULT'),
  { ...createTransition(4, 'lb1', 'v0', '', ''), message: 'relayed', fields: { instance: 'v0', to: 'lb2' } },
];

function withInstances(length: number) {
  const cluster = createClusterWith(({ vrrp }) => {
    const instances = vrrp.instances.flatMap((instance) =>
      Array.from({ length }, (_, n) => ({ ...instance, name: `v${n}` })),
    );
    return { vrrp: { ...vrrp, instances } };
  });
  return { ...cluster, events: events.map((event) => ({ ...event, directors: [event.director] })) };
}

it('shows the latest transitions of the selected instance below the table, newest first', () => {
  expect(renderText(pressKeys(withInstances(2), '4'))).toMatch(
    /Last transitions of v0.*\n.*:02 +lb1 +BACKUP → MASTER \(cause 2\)\n.*:01 +lb2 +MASTER → BACKUP \(cause 1\)\n+1\/4/,
  );
  expect(renderText(pressKeys(withInstances(2), '4', 'G'))).toMatch(/of v1.*\n.*BACKUP → FAULT \(cause 3\)\n+4\/4/);
  expect(renderText(pressKeys(withInstances(2), '4', 'd'), 100, 40)).toMatch(/Transition .*BACKUP → MASTER/);
});

it('says why each director serves or does not', () => {
  const cluster = createClusterWith(({ vrrp: { instances } }) => ({
    decisions: [
      { names: instances.map(({ name }) => name), action: 'stay', reason: 'serves, because A; it stops if B' },
    ],
  }));
  expect(renderText(pressKeys(cluster, '4'))).toMatch(/lb1 serves, because A;\n +it stops if B\n +lb2 serves/);
  expect(renderText(pressKeys(cluster, '4', 'd'), 100, 40)).toMatch(/Why +lb1 serves, because A; it stops if B/);
});

it('keeps transitions visible below a long table without overflowing the screen', () => {
  const model = pressKeys(withInstances(30), '4');
  expect(renderText(model, 80, 24)).toContain('cause 2');
  for (const rows of [15, 16, 20, 24]) expect(renderText(model, 60, rows).split('\n')).toHaveLength(rows);
});

it.each([[['4']], [['4', 'd']], [['6']], [['6', 'G', 'd']]])(
  'uses an ASCII arrow with --ascii after the keys %j',
  (keys) => {
    const theme = createTheme({ color: false, ascii: true });
    expect(renderText({ ...pressKeys(withInstances(1), ...keys), theme }, 100, 40)).toContain('MASTER -> BACKUP');
  },
);

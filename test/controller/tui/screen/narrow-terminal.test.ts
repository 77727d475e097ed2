/** Tests what remains visible on a narrow terminal. */
import { expect, it } from 'vitest';
import { updateCluster } from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { createAgentState, createCluster } from '../cluster-fixture.ts';
import { createClusterWith, ONE_SERVICE, pressKeys, renderText } from '../screen-fixture.ts';

const cluster = createCluster(ONE_SERVICE);

it('keeps the health column, the director column, and both directors side by side', () => {
  expect(renderText(pressKeys(cluster), 60)).toMatch(/10\.77\.2\.1:80 .*● up/);
  expect(renderText(pressKeys(cluster, '3'), 60)).toMatch(/web1 +http +lb2/);
  expect(renderText(pressKeys(cluster, 'tab', 'tab', 'tab'), 80)).toMatch(
    /lb1:Weight +lb1:Active +lb2:Weight +lb2:Active$/m,
  );
});

it('gives the space of dropped columns to the error column', () => {
  const failing = createClusterWith(({ checks }) => ({
    checks: checks.map((check) => ({ ...check, lastError: 'x'.repeat(99) })),
  }));
  expect(/^.*x…x+$/m.exec(renderText(pressKeys(failing, '3'), 95))?.[0]).toHaveLength(95);
});

it('keeps the VRRP roles, the pause indicator and the quit key when addresses are long', () => {
  const vips = ['2001:db8:1234:5678::100', '2001:db8:1234:5678::101'];
  const six = createClusterWith(({ vrrp }) => ({
    vrrp: { ...vrrp, instances: vrrp.instances.map((instance) => ({ ...instance, vips })) },
  }));
  expect(renderText(pressKeys(six, 'p'), 60)).toMatch(
    /PAUSED.*\n.*\n.*\npublic {2}2001.*lb2 ○ BACKUP 100\n[\s\S]*q quit$/,
  );
});

it('shows the date of an event from another day', () => {
  const at = createAgentState('lb1', ONE_SERVICE).at - 86_400_000;
  const event = { seq: 1, at, director: 'lb1', level: 'info', kind: 'vrrp', message: 'so', fields: {} } as const;
  expect(renderText(pressKeys(updateCluster(cluster, { type: 'event', event }, 0), '6'))).toContain('11-20 09:39:25');
});

it('labels the rates view with the serving director in side-by-side mode', () => {
  expect(renderText(pressKeys(cluster, 'tab', 'tab', 'tab', '2'))).toContain('counters: serving director');
});

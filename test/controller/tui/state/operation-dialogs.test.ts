/** What is asked before anything is done from the screen. */
import { expect, it } from 'vitest';
import { createClusterWith, pressKeys, renderText, renderUnwrapped, withWeights } from '../screen-fixture.ts';

const quorum = { state: 'up', since: 0, alive: 30, undecided: 0, needed: 25, hysteresis: 0 } as const;
const cluster = createClusterWith((state) => ({
  ...withWeights(state, [10, 10, 10]),
  policies: [{ name: 'http', quorum, sorry: null, failOpen: null, rising: [] }],
  alarms: ['one thing', 'another'],
}));

it('takes weight 0 for the drain that it is, which is checked', () => {
  const { dialog } = pressKeys(cluster, ...'jW0', 'enter').ui;
  expect(dialog?.choices.map(({ order }) => order)).toEqual([
    null,
    { deed: 'drain', realservers: ['web1'], service: 'http' },
  ]);
});

it('says what another weight makes of the quorum', () => {
  expect(pressKeys(cluster, ...'jW5', 'enter').ui.dialog?.lines).toContain(
    'http: weight 25 of 30 stays, 25 needed: enough',
  );
  expect(pressKeys(cluster, ...'jW4', 'enter').ui.dialog?.lines).toContain(
    'http: weight 24 of 30 stays, 25 needed: BELOW its quorum: the service may stop serving',
  );
});

it('asks for no weight where no realserver is meant', () => {
  expect(pressKeys(cluster, 'W').ui).toMatchObject({ prompt: null, note: 'choose realservers of one service' });
});

it('tells of the connections that a hand-over is about', () => {
  expect(pressKeys(cluster, 'F').ui.dialog?.lines).toContain(
    'lb1: MASTER, priority 110; 3 active, 30 inactive connections',
  );
});

it('is whole on 80×24', () => {
  for (const keys of ['jD', 'jU', 'F']) {
    const model = pressKeys(cluster, ...keys);
    expect(renderUnwrapped(model, 80, 24)).toContain(model.ui.dialog?.lines.filter(Boolean).join(' '));
  }
});

it('has question, quorum and every answer on the smallest screen, also below alarms', () => {
  const model = pressKeys(cluster, ...'j   D');
  expect(renderUnwrapped(model, 60, 15)).toMatch(
    /Drain web1, web2, web3\? .*BELOW its quorum: it will be refused .*\[▶ Cancel\] \[ Drain in all services\] \[ Drain in http only\]/,
  );
  // the frame takes two
  expect(renderText(model, 60, 15).split('\n').length).toBeLessThanOrEqual(13);
});

/** Tests that the dialogs say what the commands would do, with the commands' own planning code. */
import { expect, it } from 'vitest';
import { buildCommandArgs } from '../../../../src/controller/commands/top/execute-user-action.ts';
import { planOperation } from '../../../../src/controller/commands/top/plan-operation.ts';
import { createLiveCluster, updateCluster } from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { loadConfig, NOT_FOUND, SHOP, view } from '../../judge/verify/director-views.ts';
import { createStore } from '../cluster-fixture.ts';
import { renderText, renderUnwrapped } from '../screen-fixture.ts';

const VIP_ONLY = SHOP.replace(/realservers:\n.*\n.*\n/, '').replace(/services:[\s\S]*/, '');
const SOURCE_NAT = SHOP.replace('mode: dr', 'mode: nat, source_nat: true');

const createViews = (options = {}) => [view('lb1', options), view('lb2', options)];

function press(keys, { topology = SHOP, views = createViews() } = {}) {
  const config = loadConfig(topology);
  const cluster = views.reduce(
    (all, { director, state }) => updateCluster(all, { type: 'state', director, state }, 0),
    createLiveCluster('shop', ['lb1', 'lb2']),
  );
  const store = createStore(cluster, { plan: (now, operation) => planOperation(config, now, operation) });
  const effects = store.press(keys, 10);
  const { dialog, note } = store.model().ui;
  const commands = effects.map(({ operation }) => buildCommandArgs(operation));
  return {
    model: store.model(),
    text: dialog?.lines.join('\n'),
    labels: dialog?.choices.map(({ label }) => label),
    note,
    commands,
  };
}

it('sets weight 0 as a manual weight, and refuses it like a drain', () => {
  expect(press([...'jW0', 'enter', 'right', 'enter']).commands).toEqual([['weight', 'web1', '0', '--service', 'http']]);
  expect(press([...'j  W0', 'enter']).labels).toEqual(['Cancel']);
});

it('offers only Cancel if the command would refuse, and says why once, also on the smallest screen', () => {
  const { labels, model } = press([...'j  D']);
  expect(labels).toEqual(['Cancel']);
  expect(renderText(model, 60, 15)).toMatch(/Drain web1, web2\?[\s\S]*Refused: service http[\s\S]*\[▶ Cancel\]/);
  expect(renderText(model).match(/Refused/g)).toHaveLength(1);
});

it('warns that the scheduler ignores a weight', () => {
  expect(press([...'jW5', 'enter']).text).toMatch(/^Warning: service http uses the rr scheduler/);
});

it('does not prompt for a weight if no realserver is selected', () => {
  expect(press(['W']).note).toBe('select realservers that belong to one service');
});

it.each([
  ['DR', SHOP, /^lb2 takes public over from lb1\nthe TCP connections of DR and TUN services continue$/],
  ['source NAT', SOURCE_NAT, /^Warning: the connections of service http \(source NAT\) are reset\nlb2 takes [^\n]*$/],
  ['a proxy', VIP_ONLY, /^Warning: connections to programs on lb1, such as a proxy, end[^\n]*\nlb2 takes [^\n]*$/],
])('promises no more than the failover keeps, with %s', (_, topology, text) => {
  expect(press(['F'], { topology }).text).toMatch(text);
});

it('runs the whole failover, with its wait for the connections', () => {
  expect(press(['F', 'right', 'enter']).commands).toEqual([['failover', 'public']]);
});

it('refuses a failover and maintenance while a director is silent, and warns before a drain', () => {
  const views = createViews().slice(0, 1);
  expect(press(['F'], { views })).toMatchObject({
    labels: ['Cancel'],
    text: expect.stringContaining('lb2 is not responding'),
  });
  expect(press([...'jMx', 'enter'], { views }).text).toBe(
    'Refused: maintain needs all directors, and lb2 does not respond',
  );
  expect(press([...'jD'], { views }).text).toMatch(/^Warning: lb2 does not respond/);
});

it('previews the batches of maintain, starts it, and shows the runs', () => {
  const keys = [...'j  M-x "a b"', 'enter'];
  expect(renderUnwrapped(press(keys).model, 80, 24)).toMatch(
    /batches: 1\. web1; 2\. web2 .*command, as root: -x "a b"/,
  );
  const { commands, model } = press([...keys, 'right', 'enter']);
  expect(commands).toEqual([['maintain', 'web1', 'web2', '--serial', '1', '--run=-x "a b"']]);
  expect(model.ui.place.view).toBe('runs');
});

it('refuses to maintain the only healthy realserver', () => {
  const views = createViews({ checks: { web2: NOT_FOUND } });
  expect(press([...'jMx', 'enter'], { views })).toMatchObject({
    labels: ['Cancel'],
    text: expect.stringMatching(/^Refused: service http/),
  });
});

it.each([
  [['M'], 'select a realserver or a director, or mark several with space'],
  [[...'jM ', 'enter'], 'maintain needs a command, such as systemctl restart nginx'],
])('starts no maintenance after the keys %j', (keys, note) => expect(press(keys).note).toBe(note));

it('refuses a pasted command of several lines, whose rest would answer the dialog', () => {
  const { commands, note, labels } = press([...'jMcd /app', 'enter', ...'reload', 'enter']);
  expect([commands, labels, note]).toEqual([[], undefined, 'maintain takes one line; join the commands with &&']);
});

it('keeps the words of a command apart that a tab separates', () => {
  expect(press([...'jMecho', 'tab', 'a', 'enter', 'right', 'enter']).commands[0].at(-1)).toBe('--run=echo a');
});

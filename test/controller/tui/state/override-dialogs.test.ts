/** Tests blocking clients, and listing and removing blocks, weights and drains, up to the command that runs. */
import { expect, it } from 'vitest';
import { buildCommandArgs } from '../../../../src/controller/commands/top/execute-user-action.ts';
import type { Store } from '../../../../src/controller/tui/state/store.ts';
import { createStore } from '../cluster-fixture.ts';
import { createClusterWith, renderText } from '../screen-fixture.ts';

const BY = { owner: 'ann', reason: null, since: 0 };
const cluster = createClusterWith(({ at, director }) => ({
  overrides: [
    { ...BY, realserver: 'web1', service: 'http', weight: 5, until: at + 90_000 },
    { ...BY, realserver: 'web2', service: null, weight: 0, until: null },
    { ...BY, realserver: 'web3', service: null, weight: 9, until: at - 1 },
  ],
  blocks: {
    entries: [
      { ...BY, network: '203.0.113.0/24', reason: 'scan \x1b[2J', until: at + 600_000 },
      ...(director === 'lb1' ? [{ ...BY, network: '2001:db8::7', until: null }] : []),
    ],
    inSync: true,
    error: null,
    writeError: null,
  },
}));
const groups = ['198.51.100.1', '203.0.113.7', '2001:db8::7', '198.51.100.1'].map((client, index) => ({
  protocol: 'tcp',
  client,
  listener: '10.77.1.100:80',
  realserver: `10.77.2.${index}:80`,
  connections: 40 - index,
  states: {},
}));
const report = { schema: 1, at: 0, read: 154, isWhole: true, states: {}, groups } as const;

function press(...keys: string[]): { readonly store: Store; readonly commands: string[] } {
  const store = createStore(cluster, { connections: { reports: new Map([['lb1', report]]), errors: new Map() } });
  const effects = store.press(keys, 10);
  return {
    store,
    commands: effects.flatMap((effect) =>
      effect.type === 'execute' ? buildCommandArgs(effect.operation).join(' ') : [],
    ),
  };
}

it.each([
  ['cancels a block by default', '5 B enter', []],
  ['blocks a client for one hour', '5 B right right enter', ['block 198.51.100.1 --for 1h']],
  ['blocks a client without an end time', '5 B left enter', ['block 198.51.100.1']],
  ['unblocks the network that contains a client', '5 j U right enter', ['unblock 203.0.113.0/24']],
  ['unblocks a client that only one director blocks', '5 j j U right enter', ['unblock 2001:db8::7']],
  ['does not unblock a client that is not blocked', '5 U right enter', []],
  ['sets a weight for one hour', '1 j W 7 enter left enter', ['weight web1 7 --service http --for 1h']],
  ['cancels the removal of an override by default', '8 U enter', []],
  ['resets a weight in the overrides view', '8 U right enter', ['weight web1 --reset --service http']],
  ['ends a drain in the overrides view', '8 j U right enter', ['undrain web2']],
  ['ends a block in the overrides view', '8 G U right enter', ['unblock 2001:db8::7']],
])('%s', (_behaviour, keys, commands) => {
  expect(press(...keys.split(' ')).commands).toEqual(commands);
});

it('blocks each marked client once, and does not remove overrides of several kinds together', () => {
  expect(press('5', ' ', ' ', 'G', ' ', 'B', 'right', 'enter').commands).toEqual([
    'block 198.51.100.1 203.0.113.7 --for 10m',
  ]);
  expect(press('8', ' ', ' ', 'U').store.model().ui).toMatchObject({
    dialog: null,
    note: 'mark overrides of one kind and one service',
  });
});

it('shows all connections of the client and every choice, even on the smallest screen', () => {
  expect(renderText(press('5', 'B').store.model(), 60, 15)).toMatch(
    /Block 198\.51\.100\.1\?[\s\S]*77 connections[\s\S]*▶ Cancel[\s\S]*Until unblock/,
  );
});

it('marks blocked clients in the connections view, and lists the overrides below them', () => {
  const text = renderText(press('5').store.model());
  expect(text).toMatch(/198\.51\.100\.1 +40 +TCP.*\n.*203\.0\.113\.7 +39 +for 10m00s .*\n.*2001:db8::7 +38 +yes /);
  expect(text).toMatch(/web1 has weight 5 in http, 1m30s left[\s\S]*203\.0\.113\.0\/24 is blocked, 10m00s left/);
});

it('lists the overrides that are in force, and says which are missing on a director', () => {
  const text = renderText(press('8').store.model());
  expect(text).toMatch(/weight 5 +web1 +http +in 1m30s +all +ann *\n +drain +web2 +all +when removed/);
  expect(text).toMatch(/scan \\x1b\[2J\n +block +2001:db8::7 +all +when removed +only lb1/);
  expect(text).toContain('4 overrides (8)');
  expect(text).not.toContain('web3');
});

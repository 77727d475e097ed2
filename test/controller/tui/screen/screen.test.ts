/** Tests the screen content after key presses, without a terminal. */
import { describe, expect, it } from 'vitest';
import { updateCluster } from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { getTextWidth } from '../../../../src/controller/tui/layout/text-width.ts';
import { renderScreen } from '../../../../src/controller/tui/screen/screen.ts';
import type { Effect } from '../../../../src/controller/tui/state/key-bindings.ts';
import { Store } from '../../../../src/controller/tui/state/store.ts';
import { createAgentState, createCluster, createModel, createStore } from '../cluster-fixture.ts';
import { pressKeys, renderText } from '../screen-fixture.ts';

const SMALL = { services: 2, realservers: 3 };
const cluster = createCluster(SMALL);

function press(store: Store, ...keys: string[]): Effect[] {
  return store.press(keys, 10);
}

describe('the screen', () => {
  it('shows the IPVS table like ipvsadm, with names and health', () => {
    const store = createStore(cluster);
    press(store, 'o');
    expect(renderText(store.model(), 96, 15)).toBe(`shop  lb1 ● live  lb2 ● live  09:39:26 UTC  every 1s
[1 services]  2 rates  3 reals  4 vrrp  5 conns  6 events  7 runs  8 overrides  c cpu
 ● HEALTHY   1 VIP held, 2 services, 3 realservers up
public  10.77.1.100  lb1 ● MASTER 110  lb2 ○ BACKUP 100
  Prot LocalAddress:Port Scheduler Flags   (counters: serving director)
    -> RemoteAddress:Port  Forward  Weight  ActiveConn  InActConn  Realserver  Health
▶ TCP  10.77.1.100:80 wrr  http                      3         30              3 of 3 up
    -> 10.77.2.1:80        Route         1           0          0  web1        ● up
    -> 10.77.2.2:80        Route         1           1         10  web2        ● up
    -> 10.77.2.3:80        Route         1           2         20  web3        ● up
  TCP  10.77.1.100:81 wrr  s1                        3         30              3 of 3 up
    -> 10.77.2.1:80        Route         1           0          0  web1        ● up
    -> 10.77.2.2:80        Route         1           1         10  web2        ● up
    -> 10.77.2.3:80        Route         1           2         20  web3        ● up
1/8  ? help  [ last incident  l log  x doctor  d details  D drain  M maintain  / filter  q quit`);
  });

  it('shows rates per second', () => {
    const store = createStore(cluster);
    press(store, '2');
    expect(renderText(store.model())).toMatch(/-> 10\.77\.2\.3:80 +3 +21 +0 +2700 +0 +\S+$/m);
    expect(renderText(store.model())).toMatch(/TCP {2}10\.77\.1\.100:80 wrr {2}http +6 +42 +0 +5400 +0/);
  });

  it.each([
    [60, 15],
    [80, 24],
    [200, 50],
    [300, 100],
  ])('fits within %i columns and %i lines in every view', (columns, rows) => {
    for (const key of ['1', '2', '3', '4', '5', '6', '7', '8', '?', 'd']) {
      const store = createStore(createCluster({ services: 40, realservers: 3 }));
      press(store, key, 'j');
      const { lines } = renderScreen(store.model(), { columns, rows });
      expect(Math.max(...lines.map(getTextWidth))).toBeLessThanOrEqual(columns);
      expect(lines).toHaveLength(rows);
    }
  });

  it("shows the age of a director's stale data, and marks its roles as uncertain", () => {
    const late = createModel(cluster, { nowMs: cluster.directors[0]!.updatedMs + 5_000 });
    const alive = updateCluster(
      cluster,
      { type: 'state', director: 'lb2', state: createAgentState('lb2', SMALL, 6) },
      late.nowMs,
    );
    const text = renderText(createModel(alive, { nowMs: late.nowMs }), 140, 40);
    expect(text).toContain('lb1 ✗ data 5s old  lb2 ● live');
    expect(text).toContain('lb1 ? MASTER? 110  lb2 ○ BACKUP 100');
    expect(text).toContain('▲ lb1: no response');
    expect(text).toContain('▲ public has no MASTER');
  });

  it("shows each director's connection sync state, only if sync is configured", () => {
    const both = { interface: 'eth2', id: 51, sends: true, hears: true };
    const createUpdate = (director: string, sync: typeof both) =>
      ({ type: 'state', director, state: { ...createAgentState(director, SMALL, 2), sync } }) as const;
    const synced = updateCluster(
      updateCluster(cluster, createUpdate('lb1', both), 2_000),
      createUpdate('lb2', both),
      2_000,
    );
    expect(renderText(pressKeys(synced, '2')).split('\n')[4]).toBe(
      'sync  eth2  lb1 ● sends and receives  lb2 ● sends and receives',
    );
    const half = updateCluster(synced, createUpdate('lb2', { ...both, sends: false }), 9_000);
    expect(renderText(pressKeys(half, '2')).split('\n')[4]).toBe(
      'sync  eth2  lb1 ? sends and receives?  lb2 ✗ only receives',
    );
    expect(renderText(createModel(cluster))).not.toContain('sync');
  });

  it('filters while typing, keeps the service above matching rows, and clears on Esc', () => {
    const store = createStore(cluster);
    press(store, 'o', '/', ...'10.77.2.2');
    expect(renderText(store.model())).toMatch(/\/10\.77\.2\.2_$/);
    expect(renderText(store.model()).match(/->.*web\d/g)).toHaveLength(2);
    press(store, 'enter', 'escape');
    expect(renderText(store.model()).match(/->.*web\d/g)).toHaveLength(6);
    press(store, '/', ...'!web1|web3');
    expect(
      renderText(store.model())
        .match(/->.*web\d/g)
        ?.every((line) => line.endsWith('web2')),
    ).toBe(true);
    press(store, 'ctrl-u', ...'weight:7');
    expect(renderText(store.model())).toContain('no rows match the filter');
    press(store, 'ctrl-u', ...'(');
    expect(renderText(store.model())).toContain('no rows match the filter');
  });

  it('sorts realservers within their service, and keeps the row selected', () => {
    const store = createStore(cluster);
    press(store, 'o', 'j', 'j', 'j');
    expect(renderText(store.model())).toMatch(/▶.*10\.77\.2\.3:80/);
    press(store, '>', '>', '>', '>');
    const text = renderText(store.model());
    expect(text).toContain('ActiveConn▼');
    expect(text.match(/web\d/g)?.slice(0, 3)).toEqual(['web3', 'web2', 'web1']);
    expect(text).toMatch(/▶.*10\.77\.2\.3:80/);
    press(store, 'r');
    expect(renderText(store.model()).match(/web\d/g)?.slice(0, 3)).toEqual(['web1', 'web2', 'web3']);
  });

  it('drills down with Enter and goes back with Esc', () => {
    const store = createStore(cluster);
    press(store, 'j', 'enter');
    expect(renderText(store.model())).toContain('Checks of web1   (Esc: all)');
    press(store, 'escape');
    expect(renderText(store.model())).toContain('RemoteAddress:Port');
    press(store, ':', ...'vr', 'enter');
    expect(renderText(store.model())).toMatch(/public +51 +lb1 +● MASTER +110/);
  });

  it('shows the counters of one director, or of both side by side', () => {
    const store = createStore(cluster);
    press(store, 'tab', 'tab');
    expect(renderText(store.model())).toContain('counters: lb2');
    press(store, 'tab');
    expect(renderText(store.model(), 140)).toContain(
      'lb1:Weight  lb1:Active  lb1:InAct  lb2:Weight  lb2:Active  lb2:InAct',
    );
  });

  it('does not update while paused', () => {
    const store = createStore(createCluster(SMALL, 3));
    press(store, '2', 'p');
    const text = renderText(store.model());
    expect(text).toContain('PAUSED');
    for (const director of ['lb1', 'lb2'])
      store.applyUpdate({
        type: 'state',
        director,
        state: createAgentState(director, { services: 1, realservers: 3 }, 9),
      });
    expect(renderText(store.model())).toBe(text);
    press(store, 'p');
    expect(renderText(store.model())).toContain('1/4');
    store.end();
  });
});

describe('long text', () => {
  const reason = `${'this is a long error and '.repeat(8)}the reason comes last`;

  it('wraps in the details pane and in footer notes', () => {
    const store = createStore(createCluster(SMALL));
    const state = createAgentState('lb1', SMALL, 2);
    const checks = state.checks.map((check) => ({ ...check, lastError: reason }));
    store.applyUpdate({ type: 'state', director: 'lb1', state: { ...state, checks } });
    press(store, '3', 'd');
    expect(renderText(store.model(), 80).replaceAll(/\n +/g, ' ')).toContain(`Last error     ${reason}`);
    press(store, 'd');
    store.dispatch({ type: 'show-note', note: reason });
    expect(renderText(store.model(), 80).split('\n').slice(-3).join(' ').replaceAll(/ +/g, ' ')).toBe(reason);
    store.end();
  });
});

it('escapes control sequences in check errors', () => {
  const store = createStore(createCluster(SMALL));
  const state = createAgentState('lb1', SMALL, 2);
  const checks = state.checks.map((check) => ({ ...check, lastError: 'status 500 \x1b]0;mine\x07\nso' }));
  store.applyUpdate({ type: 'state', director: 'lb1', state: { ...state, checks } });
  press(store, '3');
  expect(renderText(store.model(), 160)).toContain('status 500 \\x1b]0;mine\\x07 so');
  press(store, 'd');
  expect(renderText(store.model(), 160)).toContain('status 500 \\x1b]0;mine\\x07 so');
  store.end();
});

it("repaints as soon as a director's data becomes stale", async () => {
  const watched = createModel(createCluster(SMALL));
  let { nowMs } = watched;
  const store = new Store(
    watched,
    () => nowMs,
    () => [],
  );
  nowMs += 1_760;
  store.tick();
  await expect.poll(() => renderText(store.model())).toContain('lb1 ✗ data 1s old');
  store.end();
});

describe('operations', () => {
  it('ask for confirmation, show the impact, and default to Cancel', () => {
    const store = createStore(cluster);
    press(store, 'j', ' ', ' ', 'D');
    expect(store.model().ui.dialog).toMatchObject({ title: 'Drain web1, web2?', chosen: 0 });
    expect(store.model().ui.dialog?.lines).toContain('web2: 2 active, 20 inactive connections');
    expect(press(store, 'enter')).toEqual([]);
    expect(store.model().ui.dialog).toBeNull();
    const operation = { kind: 'drain', realservers: ['web1', 'web2'], service: 'http' };
    expect(press(store, 'D', 'right', 'right', 'enter')).toEqual([{ type: 'execute', operation }]);
  });

  it('include failover and setting a weight', () => {
    const store = createStore(cluster);
    expect(press(store, '4', 'F', 'tab', 'enter')).toEqual([
      { type: 'execute', operation: { kind: 'failover', instance: 'public' } },
    ]);
    press(store, '1', 'j', 'W', 'x', 'enter');
    expect(renderText(store.model())).toContain('invalid weight "x": expected a number from 0 to 65535');
    const operation = { kind: 'weight', realservers: ['web1'], service: 'http', weight: 12, duration: null };
    expect(press(store, 'W', '1', '2', 'enter', 'right', 'enter')).toEqual([{ type: 'execute', operation }]);
  });

  it('are disabled with --readonly', () => {
    const store = createStore(cluster, { isReadonly: true });
    for (const key of ['D', 'U', 'W', 'F', 'B']) {
      press(store, 'j', key);
      expect(store.model().ui).toMatchObject({
        dialog: null,
        prompt: null,
        note: 'operations are disabled by --readonly',
      });
    }
  });
});

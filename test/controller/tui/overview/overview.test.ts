/** Tests the first screen: its panels, and its layout at every size. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  createLiveCluster,
  type LiveCluster,
  recordTraffic,
  updateCluster,
} from '../../../../src/controller/tui/data/live-cluster-state.ts';
import { getTextWidth } from '../../../../src/controller/tui/layout/text-width.ts';
import { createTheme, removeStyles } from '../../../../src/controller/tui/layout/theme.ts';
import { renderScreen } from '../../../../src/controller/tui/screen/screen.ts';
import { parsePreferences, toPreferences } from '../../../../src/controller/tui/state/ui-state.ts';
import type { AgentState, DestinationState } from '../../../../src/model/status/agent-state.ts';
import type { AgentEvent } from '../../../../src/model/status/event.ts';
import { instanceState } from '../../host/facts/agent-state-fixture.ts';
import { createAgentState, createCluster, createModel, createStore } from '../cluster-fixture.ts';
import { createClusterWith, ONE_SERVICE, pressKeys, renderText, withWeights } from '../screen-fixture.ts';

const SIZES = [
  [80, 24],
  [120, 40],
  [200, 50],
] as const;
const healthy = createCluster(ONE_SERVICE);

function failWeb2({ checks }: AgentState, lastError = 'status 503'): Pick<AgentState, 'checks'> {
  return {
    checks: checks.map((check) => (check.realserver === 'web2' ? { ...check, verdict: 'down', lastError } : check)),
  };
}

function changeDestinations({ ipvs }: AgentState, change: (all: DestinationState[]) => DestinationState[]) {
  const services = ipvs.services.map((service) => ({ ...service, destinations: change(service.destinations) }));
  return { ipvs: { ...ipvs, services } };
}

function addEvent(cluster: LiveCluster, change: Partial<AgentEvent>): LiveCluster {
  const { at } = createAgentState('lb1', ONE_SERVICE);
  const event = { seq: 1, at, director: 'lb1', level: 'warning', kind: 'check', message: '', fields: {} } as const;
  return updateCluster(cluster, { type: 'event', event: { ...event, ...change } }, 0);
}

/** Returns the positions of all frame corners. */
function findCorners(text: string): string[] {
  return text.split('\n').flatMap((line, row) => [...line.matchAll(/[╭╮╰╯]/g)].map(({ index }) => `${row},${index}`));
}

it('shows an undone trial without calling the cluster unhealthy', () => {
  const restored = { generation: 7, hash: 'a' };
  const cluster = createClusterWith(({ at }) => ({
    undoneTrial: { generation: 8, hash: 'b', restored, at, cause: 'expired', reason: 'lvsctl has died' },
  }));
  expect(renderText(createModel(cluster), 200, 50)).toMatch(/HEALTHY.*the trial of generation 8 was undone/s);
});

describe('the layout', () => {
  it.each(SIZES)('shows the table and all five panels at %i×%i', (columns, rows) => {
    const text = renderText(createModel(healthy), columns, rows);
    for (const title of ['Services', 'VIPs', 'Share of http', 'Connections/s', 'Checks of http', 'Events'])
      expect(text).toContain(`╭─ ${title} ─`);
    expect(text).toMatch(/-> 10\.77\.2\.3:80 .*web3 .*● up/);
    expect(text).toMatch(/10\.77\.1\.100 .*lb1 ● MASTER.* lb2 ○ BACKUP/);
  });

  it.each(SIZES)('moves no panel at %i×%i after a failure, a key press or a long message', (columns, rows) => {
    const corners = findCorners(renderText(createModel(healthy), columns, rows));
    const failing = createClusterWith((state) => ({
      ...failWeb2(state),
      ...changeDestinations(state, (all) => all.toSpliced(1, 1)),
      alarms: ['one', 'two', 'three'],
    }));
    const noted = createStore(healthy);
    noted.dispatch({ type: 'show-note', note: 'long '.repeat(50) });
    for (const model of [
      pressKeys(failing, 'j'),
      pressKeys(healthy, ...'/web3'),
      createModel(healthy, { nowMs: 9_000 }),
    ])
      expect(findCorners(renderText(model, columns, rows))).toEqual(corners);
    expect(corners).toEqual(expect.arrayContaining(findCorners(renderText(noted.model(), columns, rows))));
  });

  it('gives the room back to a large table, and keeps the panels only beside it', () => {
    const large = createModel(createCluster({ services: 30, realservers: 4 }));
    expect(renderText(large, 120, 40)).not.toContain('╭');
    expect(renderText(large, 120, 40)).toContain('public  10.77.1.100  lb1 ● MASTER 110');
    const wide = renderText(large, 200, 50);
    expect(wide.match(/^│. +(?:TCP|-> 10)/gm)).toHaveLength(42);
    expect(wide).toContain('─ Share of http ─');
  });

  it('hides the panels with o, and remembers that', () => {
    const model = pressKeys(healthy, 'o');
    expect(renderText(model, 200, 50)).not.toContain('╭');
    expect(renderText(createModel(healthy, {}, parsePreferences(toPreferences(model.ui))))).not.toContain('╭');
    expect(renderText(pressKeys(healthy, 'o', 'o'))).toContain('╭');
  });

  it('fills every cell and no more, and passes no control character on, for any size and text', async () => {
    const text = fc.string({
      unit: fc.constantFrom('a', ' ', '名', '👩‍👧', '\x1b[2J', '\n', '\x9b', '\u202e'),
      minLength: 1,
      maxLength: 70,
    });
    const range = (min: number, max: number) => fc.integer({ min, max });
    const input = fc.record({
      columns: range(60, 260),
      rows: range(15, 70),
      services: range(0, 5),
      realservers: range(0, 8),
      text,
      color: fc.boolean(),
    });
    await fc.assert(
      fc.property(input, ({ columns, rows, text, color, ...size }) => {
        const plain = createAgentState('lb1', size, 1);
        const state = {
          ...plain,
          ...failWeb2(plain, text),
          ...changeDestinations(plain, (all) =>
            all.map((item, index) => (index === 0 ? { ...item, name: text } : item)),
          ),
          vrrp: {
            ...plain.vrrp,
            instances: [instanceState({ name: text, vips: ['2001:db8:1234:5678::100', '10.0.0.1'] })],
          },
          alarms: [text],
        };
        const cluster = updateCluster(createCluster(size), { type: 'state', director: 'lb1', state }, 1_000);
        const theme = createTheme({ color, ascii: false });
        const model = createModel(recordTraffic(addEvent(cluster, { message: text }), 1_000, 1_000), { theme });
        const lines = renderScreen(model, { columns, rows }).lines.map(removeStyles);
        expect(lines).toHaveLength(rows);
        expect(lines.join('')).not.toMatch(/[\p{Cc}\u202e]/u);
        expect(Math.max(...lines.map(getTextWidth))).toBeLessThanOrEqual(columns);
        // A long problem covers the lowest lines of the panels.
        const end = lines.findIndex((line, row) => row >= rows - 4 && /^[▲✗?] /.test(line));
        if (lines[3]?.startsWith('╭'))
          expect(new Set(lines.slice(3, end).map(getTextWidth))).toEqual(new Set([columns]));
      }),
    );
  });

  it('uses only ASCII with the ASCII theme', () => {
    const cluster = recordTraffic(addEvent(createClusterWith(failWeb2), { message: 'a → b' }), 2_000, 1_000);
    const model = createModel(cluster, { theme: createTheme({ color: false, ascii: true }) });
    expect(renderText(model, 200, 50)).toMatch(/^[\n -~]*$/);
  });
});

describe('the VIP panel', () => {
  const withState = (state: 'MASTER' | 'BACKUP') =>
    createClusterWith(({ vrrp }) => ({
      vrrp: { ...vrrp, instances: [instanceState({ state, vips: ['2001:db8::100'] })] },
    }));

  it('shows only the holders if the roles of all directors do not fit', () => {
    expect(renderText(createModel(withState('BACKUP')), 80)).toMatch(/│ 2001:db8::100 {2}✗ no MASTER/);
    expect(renderText(createModel(withState('MASTER')), 80)).toMatch(/│ 2001:db8::1.* lb1 ● MASTER {2}lb2 ● MASTER/);
  });

  it('keeps a VIP without a MASTER when the list is cut', () => {
    const cluster = createClusterWith(({ vrrp, director }) => {
      const instances = Array.from({ length: 30 }, (_, index) =>
        instanceState({
          name: `i${index}`,
          vips: [`10.0.0.${index}`],
          state: director === 'lb1' && index < 29 ? 'MASTER' : 'BACKUP',
        }),
      );
      return { vrrp: { ...vrrp, instances } };
    });
    expect(renderText(createModel(cluster), 200, 50)).toMatch(/│ 10\.0\.0\.29 +i29[\s\S]*20 more VIPs/);
  });
});

describe('the share panel', () => {
  const readShares = (cluster: LiveCluster, nowMs = 2_000) =>
    [...renderText(createModel(cluster, { nowMs }), 120, 40).matchAll(/│ (. web\d) (\S+) +(\S+) of +(\S+) │/g)].map(
      (match) => match.slice(1),
    );

  it('draws the traffic as a bar and the weight as a mark', () => {
    const shares = readShares(createClusterWith((state) => withWeights(state, [3, 2, 1])));
    expect(shares.map(([name, , traffic, weight]) => `${name} ${traffic} ${weight}`)).toEqual([
      '● web1 17% 50%',
      '● web2 33% 33%',
      '● web3 50% 17%',
    ]);
    expect(shares.map(([, bar]) => bar?.replaceAll(/(.)\1+/g, '$1'))).toEqual(['■·┃·', '■┃·', '■┃■·']);
  });

  it('compares active connections if no new ones arrive, and shows no share for an idle service', () => {
    const withoutRates = (active: number) =>
      createClusterWith((state) =>
        changeDestinations(state, (all) =>
          all.map(({ rates, ...rest }) => ({ ...rest, active: rest.active * active })),
        ),
      );
    expect(readShares(withoutRates(1)).map((share) => share[2])).toEqual(['0%', '33%', '67%']);
    expect(readShares(withoutRates(0)).map((share) => share[2])).toEqual(['-', '-', '-']);
  });

  it('shows no bar for stale data', () => {
    expect(readShares(healthy, 9_000)[2]).toEqual(['? web3', expect.stringMatching(/^·+$/), '?', '?']);
  });
});

describe('the check panel', () => {
  it('shows the error of the selected realserver, and the errors of all realservers for a service', () => {
    const cluster = createClusterWith(failWeb2);
    expect(renderText(pressKeys(cluster, 'j', 'j'), 80)).toMatch(/Checks of web2 .*\n│ ✗ web2: status 503 /);
    expect(renderText(pressKeys(cluster), 80)).toMatch(/Checks of http .*\n│ ✗ web2: status 503 /);
    expect(renderText(pressKeys(cluster, 'j'), 80)).toMatch(/Checks of web1 .*\n│ no recent check error /);
  });

  it('still shows the last error after the realserver has recovered', () => {
    const message = 'web2 is down for http,https: check tcp 10.77.2.2:80 failed: refused';
    const cluster = addEvent(healthy, {
      message,
      fields: { realserver: 'web2', service: 'http,https', error: 'refused' },
    });
    expect(renderText(pressKeys(cluster, 'j', 'j'), 120, 40)).toContain('│ last error at 09:39:25, web2: refused');
    expect(renderText(pressKeys(cluster, 'j'), 120, 40)).not.toContain('last error');
  });
});

describe('the traffic graph', () => {
  it('tells seconds without data from seconds without traffic', () => {
    let cluster = createLiveCluster('shop', ['lb1']);
    for (let second = 0; second < 9; second++) {
      const state = createAgentState('lb1', { services: 1, realservers: 4 }, second < 2 ? 0 : second);
      if (second < 4 || second > 6)
        cluster = updateCluster(cluster, { type: 'state', director: 'lb1', state }, second * 1_000);
      cluster = recordTraffic(cluster, second * 1_000, 1_000);
    }
    expect(renderText(createModel(cluster), 80)).toMatch(/now 10, 9s ─╮\n.* 10 +⣿⣿⣿ {2}⣿⣿ │\n[\s\S]* 0 +⣀⣀⣿⣿⣿\?\?⣿⣿ │/);
  });
});

/** Plays switchovers and failures in a cluster whose services have a role and a standby. */
import { describe, expect, it } from 'vitest';
import { VIP } from './site.ts';
import { playStory } from './story.ts';

/** Returns each change of the MASTER, and of the members that it uses on a port, as `[second, text]`. */
async function play(port, faults, settings = {}) {
  const changes = [];
  let before: string | undefined;
  const { broken, text, cluster } = await playStory({ settings: { hasPools: true, ...settings }, faults }, (own) => {
    const master = own.directors.find((director) => own.claims(director, VIP));
    const now = master ? `${master.name}: ${own.listWeighted(master, port).sort()}` : before;
    if (now !== (before ?? now)) changes.push([own.time.nowMs / 1_000 - 10, now]);
    before = now;
  });
  expect(broken, text).toBeUndefined();
  return { changes, texts: changes.map(([, own]) => own), log: cluster.lines.join('\n') };
}

const switchOver = (atS, forS, primary = 'web3') => ({ type: 'switchover', atS, forS, primary });
const failNormal = (atS, forS) => ({ type: 'outage', realservers: ['web1', 'web2'], atS, forS });
const within = (atS, seconds) => expect.toSatisfy((second) => second >= atS && second <= atS + seconds);

describe('a role', () => {
  it('follows many switchovers without flap damping, a fault or a failover', async () => {
    const { changes, log } = await play(
      81,
      [0, 20, 40, 60].map((atS) => switchOver(atS, 10)),
    );
    const settled = changes.filter(([, text]) => !text.includes(','));
    const expected = [0, 10, 20, 30, 40, 50, 60, 70].map((atS, turn) => [
      within(atS, 7.5),
      turn % 2 ? 'lb1: api1' : 'lb1: web3',
    ]);
    expect(settled).toEqual(expected);
    expect(log).not.toMatch(/realserver_down|flapping|fail-open/);
  });

  it('is not kept by fail-open when every check fails', async () => {
    const { texts } = await play(81, [
      { type: 'outage', realservers: ['web1', 'web2', 'web3', 'api1'], atS: 0, forS: 30 },
    ]);
    expect(texts).toEqual(['lb1: ', 'lb1: api1']);
  });

  it('keeps its members across a restart of the agent', async () => {
    expect((await play(81, [{ type: 'restart', director: 1, atS: 0, forS: 1 }])).changes).toEqual([]);
  });
});

describe('a standby', () => {
  it('serves until fail_back.after has passed', async () => {
    const { changes } = await play(80, [failNormal(0, 30)]);
    expect(changes.slice(-2)).toEqual([
      [within(0, 8), 'lb1: web3'],
      [within(45, 6), 'lb1: web1,web2'],
    ]);
  });

  it.each([15, 42])('keeps serving across a restart of the agent at %i s', async (atS) => {
    const { texts } = await play(80, [failNormal(0, 30), { type: 'restart', director: 1, atS, forS: 1 }]);
    expect(texts.slice(texts.indexOf('lb1: web3'))).toEqual(['lb1: web3', 'lb1: web1,web2']);
  });

  it('gets no traffic on a director that has just booted', async () => {
    const { log } = await play(80, [{ type: 'power', director: 2, atS: 0, forS: 5 }]);
    expect(log).not.toContain('standbys');
  });

  it('makes the MASTER leave the VIP to a director that reaches the normal realservers', async () => {
    const refusal = { type: 'refusal', director: 1, realservers: ['web1', 'web2'], atS: 0, forS: 60 };
    expect((await play(80, [refusal])).texts.slice(-2)).toEqual(['lb1: web3', 'lb2: web1,web2']);
  });
});

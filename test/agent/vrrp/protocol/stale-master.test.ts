/** Tests how long signed advertisements with a wrong timestamp keep a BACKUP from taking over. */
import { expect, it } from 'vitest';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { address, configuration, instance, instanceSetup } from './config-fixtures.ts';
import { RouterDriver } from './router-driver.ts';
import { listAllStaleMasterLinks } from './router-queries.ts';

const VIP = address('10.9.0.100');
const MINUTE_MS = 60_000;

/** Sends stale advertisements for ten minutes. Returns when the BACKUP took over, or undefined. */
function findTakeoverMs({ answersUntilMs = 0, everyMs = 1_000, setup = {}, link = {} }) {
  const driver = new RouterDriver()
    .dispatch({ type: 'interfaces', interfaces: { eth1: { up: true, addresses: [address('10.9.0.2')], ...link } } })
    .dispatch({ type: 'config', setups: [instanceSetup(setup)], found: {} });
  for (let atMs = 0; atMs < 10 * MINUTE_MS; atMs += everyMs) {
    driver.until(atMs);
    driver.dispatch({ type: 'dropped', instance: 'public', reason: 'hmac-stale', isAlive: true });
    const last = driver.effects.at(-1);
    const isAsked = last?.type === 'probe' && last.atMs === atMs && listAllStaleMasterLinks(driver.router).length > 0;
    if (isAsked && atMs < answersUntilMs)
      driver.dispatch({ type: 'claim', interface: 'eth1', address: VIP, mac: null });
  }
  return driver.effects.find(({ type, to }) => type === 'transition' && to === 'MASTER')?.atMs;
}

it.each([
  [100, 16_000],
  [1_000, 18_000],
  [3_500, 29_000],
])('takes over in spite of a replay with a packet every %i ms, within %i ms', (everyMs, limitMs) => {
  expect(findTakeoverMs({ everyMs })).toBeLessThan(limitMs);
});

it('stays BACKUP while the sender answers for the VIP, and takes over if a replay follows its end', () => {
  expect(findTakeoverMs({ answersUntilMs: Number.POSITIVE_INFINITY })).toBeUndefined();
  const atMs = findTakeoverMs({ answersUntilMs: 5 * MINUTE_MS });
  expect(atMs).toBeGreaterThan(5 * MINUTE_MS);
  expect(atMs).toBeLessThan(5 * MINUTE_MS + 20_000);
});

it.each([{ setup: { isRouted: true } }, { link: { hasNoMac: true } }])(
  'stays BACKUP if it cannot ask: %j',
  (options) => {
    expect(findTakeoverMs(options)).toBeUndefined();
  },
);

it.each([
  ['unicast', 24, undefined],
  ['unicast', 28, true],
  ['unicast', 32, true],
  ['multicast', 32, undefined],
])('with %s and an own address in a /%i, isRouted is %s', (transport, prefixLength, isRouted) => {
  const own = [{ interface: 'eth1', address: address('10.9.0.2'), prefixLength }];
  expect(resolveSetups(configuration([instance({ transport })]), 'b', own).instances[0].isRouted).toBe(isRouted);
});

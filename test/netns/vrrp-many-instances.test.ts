/** Tests VRRP processes with many instances or services. They run at normal priority; the benchmark measures them. */
// @module-tag root

import { afterEach, expect, it } from 'vitest';
import { signalProcess } from '../signal-process.ts';
import { LargePair, type PairOptions } from './vrrp/large-pair.ts';

const WAIT = { timeout: 30_000, interval: 200 };
const COUNT = 600;
let pair: LargePair;
afterEach(() => pair.close());

async function start(options: PairOptions) {
  pair = new LargePair(options);
  const a = pair.startOurs('a');
  await expect.poll(() => pair.countVips('a'), WAIT).toBe(options.instances);
  const b = pair.startOurs('b');
  const countListening = () =>
    b.instances.filter(({ state, advertsReceived }) => state === 'BACKUP' && advertsReceived > 2).length;
  await expect.poll(countListening, WAIT).toBe(options.instances);
  return { a, b };
}

const names = Array.from({ length: COUNT }, (_, index) => `v${index}`);

it.each<[string, Partial<PairOptions>]>([
  ['separate instances', {}],
  ['IPv6', { family: 6 }],
  ['one sync group', { more: `sync_groups: { all: [${names}] }` }],
  ['signed advertisements', { keys: () => `hmac: { key: "${'ab'.repeat(32)}" }` }],
  [
    'routes',
    { keys: (index) => `routes: [{ destination: 172.${16 + (index >> 8)}.${index & 255}.0/24, blackhole: true }]` },
  ],
])(`hands over and takes over ${COUNT} VIPs with %s`, { timeout: 120_000 }, async (kind, options) => {
  const { a, b } = await start({ instances: COUNT, ...options });
  const countRoutes = (host: 'a' | 'b') => pair.ip(host, 'route').match(/^blackhole/gm)?.length ?? 0;
  const routes = countRoutes('a');
  expect(routes).toBe(kind === 'routes' ? COUNT : 0);
  for (const instance of options.more ? ['v0'] : names) a.send({ type: 'yield', instance });
  const read = () => [pair.countVips('a'), pair.countVips('b'), countRoutes('a'), countRoutes('b')];
  await expect.poll(read, WAIT).toEqual([0, COUNT, 0, routes]);
  await expect.poll(() => b.instances.filter(({ state }) => state === 'MASTER').length, WAIT).toBe(COUNT);
  LargePair.crash(pair.listProcessIds('b'));
  await expect.poll(() => [pair.countVips('a'), countRoutes('a')], WAIT).toEqual([COUNT, routes]);
  // Three transitions at the start, two for the hand-over and one for the takeover.
  await expect.poll(() => pair.countTransitions(), WAIT).toBe(6 * COUNT);
});

it('raises no overload alarm for a hand-over of 250 virtual MACs', async () => {
  const { a } = await start({ instances: 250, keys: (index) => `virtual_mac: { enabled: true, name: vm${index} }` });
  for (const instance of names.slice(0, 250)) a.send({ type: 'yield', instance });
  const countUp = (host: 'a' | 'b') => pair.ip(host, '-o link show up').match(/ vm\d+@/g)?.length ?? 0;
  await expect.poll(() => [countUp('a'), countUp('b'), pair.countVips('b')], WAIT).toEqual([0, 250, 250]);
  expect([pair.countTransitions(), `${pair.logs.a}${pair.logs.b}`.match(/.*overloaded.*/)]).toEqual([5 * 250, null]);
});

it('reads all queued advertisements after a stall of the BACKUP, and does not take over', {
  timeout: 120_000,
}, async () => {
  const { a, b } = await start({ instances: COUNT });
  const [pid] = pair.listProcessIds('b');
  const countSent = () => a.instances[0].advertsSent;
  const before = countSent();
  signalProcess(pid, 'SIGSTOP');
  await expect.poll(countSent, WAIT).toBeGreaterThan(before + 5);
  signalProcess(pid, 'SIGCONT');
  await expect.poll(() => b.instances.at(-1)?.lastAdvert?.at, WAIT).toBeGreaterThan(Date.now() + 1000);
  expect(pair.countTransitions()).toBe(3 * COUNT);
});

it('runs with 36,800 destinations in its configuration', { timeout: 180_000 }, async () => {
  const each = (count: number, render: (index: number) => string) =>
    Array.from({ length: count }, (_, index) => render(index)).join('\n');
  const realservers = each(16, (index) => `  r${index}: { rip: 10.80.2.${index + 1} }`);
  const services = each(
    2300,
    (index) => `  s${index}: { listen: "10.80.1.1:${1000 + index}", mode: dr, checks: [{ http: /health }] }`,
  );
  const { a } = await start({ instances: 4, more: `realservers:\n${realservers}\nservices:\n${services}` });
  expect(await a.configure()).toBeNull();
  const sent = a.instances[0].advertsSent;
  await expect.poll(() => a.instances[0].advertsSent, WAIT).toBeGreaterThan(sent + 1);
  expect(pair.countTransitions()).toBe(3 * 4);
});

import { expect, it } from 'vitest';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { countStarvedDestinations } from '../../../src/model/config/validate/scheduler-rules.ts';

it.each([
  ['equal large weights', Array(100).fill(100), 0],
  // Measured on Linux 6.1.
  ['one weight of 99 among 100', [99, ...Array(99).fill(100)], 18],
  ['small weights', [9, ...Array(99).fill(10)], 0],
  ['more destinations than slots', Array(4_100).fill(1), 7],
  ['only weight 0', [0, 0], 0],
])('counts the destinations without a slot: %s', (_name, weights, starved) => {
  expect(countStarvedDestinations(weights)).toBe(starved);
});

it('warns of starved realservers at the scheduler', () => {
  const hosts = Array.from(
    { length: 100 },
    (_, index) => `web${index}: { rip: 10.0.1.${index + 1}, weight: ${index ? 100 : 99} }`,
  );
  const text = `cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
services: { http: { listen: "10.0.0.9:80", mode: tun, scheduler: mh } }
realservers: { ${hosts.join(', ')} }`;
  expect(loadTopology(text, '/t.yaml').warnings).toMatchObject([
    { line: 3, message: expect.stringContaining('18 of 100 realservers get no traffic') },
  ]);
});

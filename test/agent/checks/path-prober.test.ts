import { expect, it } from 'vitest';
import { PathProber } from '../../../src/agent/checks/path-prober.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { renderLargeTopology } from '../../lab/large-site/services.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const stored = storedConfig(renderLargeTopology(5));

/** @param isLost - gets a probe through IPVS, and the number of probes that run with it */
async function probe(isLost, selection = {}, { config = stored, lacksRole = false, isOpen = true } = {}) {
  let running = 0;
  const createProbe = (spec) => async () => {
    running += 1;
    await new Promise(setImmediate);
    const others = running - 1;
    await new Promise(setImmediate);
    running -= 1;
    if (spec.path === undefined) return { ok: isOpen, error: 'refused' };
    return isLost(spec, others) ? { ok: false, isTimeout: true, error: 'timed out' } : { ok: true };
  };
  const paths = { reserve: async () => ({ mark: 1, from: null, release: async () => null }) };
  const prober = new PathProber({
    clock: systemClock,
    sysctls: { read: () => '1' },
    temporarySysctls: { runWith: (_values, work) => work() },
    withProbePaths: (_specs, work) => work(paths),
    getFailures: () => ({ isDown: false, lacksRole }),
    createProbe,
  });
  const results = await prober.run(config, selection);
  const failed = results.filter(({ outcome }) => outcome !== 'passed');
  return { results, failed: failed.map((own) => `${own.service} ${own.realserver} ${own.outcome}`) };
}

it('passes a path whose probe times out only among others', async () => {
  let attempts = 0;
  const { failed } = await probe(({ port, path }) => port === 1002 && path.address === '10.77.1.31' && ++attempts < 3);
  expect([failed, attempts]).toEqual([[], 3]);
});

it('makes the last attempt of each timed-out probe on its own', async () => {
  const crowd = [];
  const { failed } = await probe(({ port, path }, others) => {
    if (port > 1002 || path.address !== '10.77.1.31') return false;
    return crowd.push(others) > 0;
  });
  expect(failed).toEqual(['s1 r1 timeout', 's2 r1 timeout']);
  expect(crowd.slice(4)).toEqual([0, 0]);
});

it('repeats only one probe of a realserver that answers none', async () => {
  let attempts = 0;
  const { failed } = await probe(({ path }) => path.address === '10.77.1.32' && ++attempts > 0);
  expect([failed.length, attempts]).toEqual([5, 5 * 2 + 1]);
});

it('probes only the listed paths', async () => {
  const paths = [
    ['s1', ['r1']],
    ['s2', ['r2', 'r3']],
  ];
  const { results } = await probe(() => false, { services: ['s1', 's2'], realservers: ['r1', 'r2', 'r3'], paths });
  expect(results.map((own) => `${own.service} ${own.realserver}`)).toEqual(['s1 r1', 's2 r2', 's2 r3']);
});

it.each([
  [false, 'skipped'],
  [true, 'timeout'],
])('judges a realserver without the role by its own port (open: %s)', async (isOpen, outcome) => {
  const config = storedConfig(renderLargeTopology(1));
  for (const own of config.config.services[0].realservers)
    own.checks = own.checks.map((check) => ({ ...check, role: true }));
  const { results } = await probe(() => true, {}, { config, lacksRole: true, isOpen });
  expect([...new Set(results.map((own) => own.outcome))]).toEqual([outcome]);
});

/** Tests slow starts across an agent restart when a check sets the realserver's weight. */
import { expect, it } from 'vitest';
import { createServiceHealth } from '../../../src/agent/checks/health/service-health.ts';
import { findCheckControlledWeights, resumeSlowStarts } from '../../../src/agent/checks/initial-service-state.ts';
import { KernelWeights } from '../../../src/agent/checks/kernel-weights.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';

function serviceWith(check: string) {
  const loaded = loadTopology(
    `cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 }, web2: { rip: 10.0.0.3 } }
services: { http: { listen: 10.0.0.9:80, mode: dr, slow_start: 30s, checks: [${check}] } }
`,
    't',
  );
  if ('problems' in loaded) throw new Error(loaded.problems[0]?.message);
  return loaded.config.services[0]!;
}

const KERNEL = new KernelWeights([
  {
    service: { id: { kind: 'address', protocol: 'tcp', address: '10.0.0.9', port: 80 } },
    destinations: [
      { destination: { address: '10.0.0.3', port: 80, weight: 0 } },
      { destination: { address: '10.0.0.2', port: 80, weight: 20 } },
    ],
  },
]);

it("resumes a slow start from the kernel's weight once the check reports the target weight", () => {
  const service = serviceWith('{ script: [/bin/weigh], sets_weight: true }');
  const adoptedWeights = findCheckControlledWeights(service, KERNEL);
  expect([...adoptedWeights]).toEqual([['web1', 20]]);
  const health = createServiceHealth(100_000);
  const beforeCheck = [{ name: 'web1', weight: 20 }];
  expect(resumeSlowStarts(health, service, adoptedWeights, beforeCheck, 101_000)).toBe(health);
  const afterCheck = [{ name: 'web1', weight: 60 }, { name: 'web2', weight: 60 }]; // biome-ignore format: one line
  // A third of the target weight means that a third of the slow start has elapsed.
  expect([...resumeSlowStarts(health, service, adoptedWeights, afterCheck, 102_000).servingSince]).toEqual([
    ['web1', 92_000],
  ]);
  expect(resumeSlowStarts(health, service, adoptedWeights, afterCheck, 103_000)).toBe(health);
});

it('finds no weights if no check sets one', () => {
  expect(findCheckControlledWeights(serviceWith('{ tcp: 80 }'), KERNEL).size).toBe(0);
});

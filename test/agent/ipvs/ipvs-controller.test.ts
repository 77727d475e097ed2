import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { Balancing, type BalancingOptions } from '../../../src/agent/ipvs/ipvs-controller.ts';
import type { Firewall } from '../../../src/agent/kernel/firewall.ts';
import { OverrideStore } from '../../../src/agent/overrides/override-store.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvs-balancing-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function balancingWith(firewall: Firewall, more: Partial<BalancingOptions> = {}): Balancing {
  const clock = new FakeClock();
  const journal = new Journal(
    () => {},
    () => clock.wall(),
  );
  return new Balancing({
    clock,
    ipvs: new FakeIpvs(),
    journal,
    firewall,
    random: () => 0.5,
    probeOf: () => () => new Promise(() => {}),
    overrides: new OverrideStore({ folder, journal, wall: () => clock.wall() }),
    ownershipPath: join(folder, 'ownership.json'),
    leasesPath: join(folder, 'probe-paths.json'),
    policy: { toldQuorum: () => 'unknown', onNews: () => {}, onLook: () => {} },
    relays: { services: () => [], markings: () => [] },
    forgetting: (work) => work(),
    reschedule: () => {},
    onVerdict: () => {},
    onCompared: () => {},
    ...more,
  });
}

it('mends within a second what somebody else has done to the table, and says so', async () => {
  const clock = new FakeClock();
  const ipvs = new FakeIpvs();
  const lines: string[] = [];
  let compared = 0;
  const journal = new Journal(
    (line) => lines.push(line),
    () => clock.wall(),
  );
  const onCompared = () => {
    compared += 1;
  };
  const balancing = balancingWith(new FakeFirewall(), { clock, ipvs, journal, onCompared });
  await balancing.start(storedConfig(webTopology({ ports: [80, 80] })));
  // at the start, and in the first turn
  await expect.poll(() => compared).toBe(2);
  const wanted = await ipvs.read();
  expect(wanted).toHaveLength(1);
  await ipvs.flush();
  clock.advance(999);
  await expect.poll(() => ipvs.read()).toEqual(wanted);
  expect(lines.join('\n')).toContain('something else has changed the table');
  await balancing.stop(false);
});

it('has started although the firewall has not answered, where no service needs its marks', async () => {
  const never = () => new Promise<never>(() => {});
  const balancing = balancingWith({ apply: never, read: never, holds: never });
  await balancing.start(storedConfig(webTopology({ ports: [80] })));
  expect(balancing.view.entries).toHaveLength(1);
});

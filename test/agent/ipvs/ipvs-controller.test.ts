import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { HealthChecks } from '../../../src/agent/checks/health-checks.ts';
import { IpvsController, type IpvsControllerOptions } from '../../../src/agent/ipvs/ipvs-controller.ts';
import type { Firewall } from '../../../src/agent/kernel/firewall.ts';
import { OverrideStore } from '../../../src/agent/overrides/override-store.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeHost } from '../fake-host.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvs-balancing-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function createController(firewall: Firewall, more: Partial<IpvsControllerOptions> = {}): IpvsController {
  const clock = new FakeClock();
  const journal = new Journal(
    () => {},
    () => clock.wall(),
  );
  return new IpvsController(
    createRuntime({
      clock,
      ipvs: new FakeIpvs(),
      journal,
      firewall,
      host: new FakeHost(),
      checks: new HealthChecks({
        ...createRuntime({ journal }),
        clock,
        runtimeFolder: folder,
        random: () => 0.5,
        createProbe: () => () => new Promise(() => {}),
        overrides: () => [],
        getNotifiedQuorum: () => 'unknown',
        onEvent: () => {},
        onEvaluated: () => {},
      }),
      overrides: new OverrideStore(createRuntime({ folder, journal, wall: () => clock.wall() })),
      ownershipPath: join(folder, 'ownership.json'),
      leasesPath: join(folder, 'probe-paths.json'),
      localDelivery: { configure: async () => {}, stop: () => {}, services: [], rules: [] },
      relays: { services: () => [], markings: () => [] },
      withConnectionExpiry: (work) => work(),
      setRescheduling: () => {},
      onReconciled: () => {},
      ...more,
    }),
  );
}

it('repairs and logs an external change to the table within one second', async () => {
  const clock = new FakeClock();
  const ipvs = new FakeIpvs();
  const lines: string[] = [];
  let reconcileCount = 0;
  const journal = new Journal(
    (line) => lines.push(line),
    () => clock.wall(),
  );
  const onCompared = () => {
    reconcileCount += 1;
  };
  const controller = createController(new FakeFirewall(), { clock, ipvs, journal, onReconciled: onCompared });
  await controller.start(storedConfig(webTopology({ ports: [80, 80] })));
  // One reconciliation at start-up, and the first periodic one.
  await expect.poll(() => reconcileCount).toBe(2);
  const wanted = await ipvs.read();
  expect(wanted).toHaveLength(1);
  expect(lines).toEqual([expect.stringContaining('(the agent has started) kind=ipvs code=ipvs.table_updated')]);
  await ipvs.flush();
  clock.advance(999);
  await expect.poll(() => ipvs.read()).toEqual(wanted);
  expect(lines.join('\n')).toContain('(something else has changed the table) kind=ipvs code=ipvs.external_change');
  await controller.stop(false);
});

it('starts without waiting for the firewall if no service needs marks', async () => {
  const never = () => new Promise<never>(() => {});
  const controller = createController({ apply: never, read: never, hasExactly: never });
  await controller.start(storedConfig(webTopology({ ports: [80] })));
  expect(controller.view.entries).toHaveLength(1);
});

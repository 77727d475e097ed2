import { expect, it } from 'vitest';
import { SettingsReconciler } from '../../../src/agent/ipvs/settings-reconciler.ts';
import { listRelayMarkRules } from '../../../src/agent/ipvs/table/failover-connection-relay.ts';
import type { MarkRule } from '../../../src/agent/kernel/firewall.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const STORED = storedConfig(webTopology({ ports: [80] }));
const RELAY_MARKS = listRelayMarkRules(STORED.config, new Set(['public']));

/** A firewall whose commands finish only when the test releases them. */
class SlowFirewall extends FakeFirewall {
  readonly waiting: (() => void)[] = [];

  override async apply(rules: readonly MarkRule[]) {
    await new Promise<void>((resolve) => this.waiting.push(resolve));
    return super.apply(rules);
  }
}

function createReconciler(firewall: FakeFirewall) {
  const clock = new FakeClock();
  const journal = new Journal(
    () => {},
    () => clock.wall(),
  );
  return {
    clock,
    reconciler: new SettingsReconciler({ clock, journal, firewall, ipvs: new FakeIpvs(), retryMs: 500 }),
  };
}

it('installs the relay marks shortly after losing the MASTER role, long before they are needed', async () => {
  const firewall = new FakeFirewall();
  const { clock, reconciler } = createReconciler(firewall);
  await reconciler.reconcile(STORED, [], true);
  await reconciler.reconcile(STORED, RELAY_MARKS, false);
  expect(reconciler.hasMarks(STORED, RELAY_MARKS)).toBe(false);
  clock.advance(2_000);
  await reconciler.reconcile(STORED, RELAY_MARKS, false);
  expect(reconciler.hasMarks(STORED, RELAY_MARKS)).toBe(true);
  expect(firewall.rules).toEqual(RELAY_MARKS);
});

it('applies an urgent request that arrives while an earlier one is still running', async () => {
  const firewall = new SlowFirewall();
  const { reconciler } = createReconciler(firewall);
  await reconciler.reconcile(STORED, [], true);
  const other = RELAY_MARKS.map((marking) => ({ ...marking, port: 81 }));
  const runs = [reconciler.reconcile(STORED, other, true), reconciler.reconcile(STORED, RELAY_MARKS, true)];
  for (const count of [1, 2]) {
    await expect.poll(() => firewall.waiting.length).toBe(count);
    firewall.waiting.at(-1)?.();
  }
  await Promise.all(runs);
  expect(firewall.rules).toEqual(RELAY_MARKS);
});

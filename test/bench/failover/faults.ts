/** Injects each kind of fault into the MASTER under load, then waits for recovery and observes the cluster briefly. */
import { setTimeout as sleep } from 'node:timers/promises';
import { cutLink, heal, powerOff, stall } from '../../../vm-lab/faults.ts';
import { nowMs } from '../../../vm-lab/load/clock.ts';
import { sendSignal } from '../../../vm-lab/namespace.ts';
import { findKernelPids } from '../../../vm-lab/virtual-machine.ts';
import { waitForAdvertisement } from './advertisement.ts';
import { getFaultDurationMs } from './cluster.ts';
import { getOtherDirector } from './directors.ts';
import type { Load } from './load.ts';
import type { Peer, Testbed } from './peer.ts';
import type { Director, FaultName } from './plan.ts';
import type { VipMonitor } from './vip-monitor.ts';

export interface FaultContext {
  readonly testbed: Testbed;
  readonly peer: Peer;
  readonly master: Director;
  readonly watch: VipMonitor;
  readonly load: Load;
}

const TAKEOVER_TIMEOUT_MS = 20_000;
const RECOVERY_TIMEOUT_MS = 20_000;
/** Long enough to catch after-effects such as a second transition or late resets. */
const OBSERVATION_MS = 2_000;
/** Simulates an operator who powers off the old MASTER shortly after a hand-over. */
const POWER_OFF_DELAY_MS = 5_000;

/**
 * Each injector returns the Unix time in ms at which the fault took effect. Connections open at that time are counted.
 */
export const FAULT_INJECTORS: Readonly<Record<FaultName, (context: FaultContext) => Promise<number>>> = {
  async none() {
    const startedMs = nowMs();
    await sleep(OBSERVATION_MS);
    return startedMs;
  },
  crash: (context) => freezeAndInject(context, () => powerOff(context.testbed.lab, context.master)),
  stall: (context) =>
    freezeAndInject(context, () =>
      stall(context.testbed.lab, context.master, getFaultDurationMs(context.testbed.setting)),
    ),
  cut: (context) =>
    injectUnplanned(context, async () => {
      const { lab, setting } = context.testbed;
      for (const network of ['front', 'back'] as const) await cutLink(lab, context.master, network);
      await sleep(getFaultDurationMs(setting));
      await heal(lab, context.master);
      // Both directors are MASTER now and need an advertisement to resolve that.
      await sleep(2 * setting.advertMs);
    }),
  'clean-stop': (context) => injectPlanned(context, () => context.peer.stop(context.testbed, context.master)),
  'hand-over': (context) => injectPlanned(context, () => handOver(context, true)),
  'hand-over-off': (context) =>
    injectPlanned(context, async () => {
      await handOver(context, false);
      const { atMs } = await context.watch.waitForTakeover(getOtherDirector(context.master), TAKEOVER_TIMEOUT_MS);
      await sleep(atMs + POWER_OFF_DELAY_MS - nowMs());
      await powerOff(context.testbed.lab, context.master);
    }),
};

function handOver({ testbed, peer, master }: FaultContext, shouldWait: boolean): Promise<void> {
  return peer.handOver(testbed, master, getOtherDirector(master), shouldWait);
}

/** Freezes the MASTER at the exact time of the fault, so that the duration of `inject` does not affect the result. */
async function freezeAndInject(context: FaultContext, inject: () => Promise<void>): Promise<number> {
  const kernel = await findKernelPids(context.testbed.lab.namespace, context.master);
  return injectUnplanned(context, () => {
    for (const pid of kernel) sendSignal(pid, 'SIGSTOP');
    return inject();
  });
}

async function injectUnplanned(context: FaultContext, inject: () => Promise<void>): Promise<number> {
  await waitForAdvertisement(context.testbed.lab, context.master);
  const startedMs = nowMs();
  await inject();
  await waitForRecovery(context);
  return startedMs;
}

/** A command needs time to take effect, so the fault starts at the first move of the VIP. */
async function injectPlanned(context: FaultContext, inject: () => Promise<void>): Promise<number> {
  const startedMs = nowMs();
  await inject();
  await waitForRecovery(context);
  return context.watch.changes.find(({ atMs }) => atMs > startedMs)?.atMs ?? startedMs;
}

async function waitForRecovery({ watch, master, load }: FaultContext): Promise<void> {
  const { atMs } = await watch.waitForTakeover(getOtherDirector(master), TAKEOVER_TIMEOUT_MS);
  await load.waitForSuccess(atMs, RECOVERY_TIMEOUT_MS);
  await sleep(OBSERVATION_MS);
}

/** Boots a new lab for a test file or a `describe` block. Injected faults are cleared after each test. */
import { afterAll, afterEach, beforeAll } from 'vitest';
import { heal, powerOn } from '../../vm-lab/faults.ts';
import { listMachines, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { DEFAULT_SETTINGS, type LabSettings } from '../../vm-lab/lab-settings.ts';
import { startLab, stopLab } from '../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../vm-lab/open-running-lab.ts';
import { stopAllTraffic } from '../../vm-lab/traffic.ts';

/** Each sandbox has its own folder of labs, so concurrent runs can use the same name. */
export const TEST_LAB = 'test';

/** Generous, for a busy machine. */
const BOOT_TIMEOUT_MS = { uml: 600_000, qemu: 2_400_000 };

export interface LabOptions extends Partial<LabSettings> {
  /** @default all */
  readonly machines?: readonly Machine[];
}

/** Call this at the top of a test file. The returned function gives the lab inside tests and hooks. */
export function labForTests({ machines: selected, ...chosen }: LabOptions = {}): () => Lab {
  // The tests use emulation, so that they behave the same on machines with and without KVM.
  const settings = { ...DEFAULT_SETTINGS, kvm: false, ...chosen };
  const machines = selected ?? listMachines(settings);
  const place = getLabPaths(TEST_LAB);
  let lab: Lab | undefined;
  const current = (): Lab => {
    if (lab === undefined) throw new Error('the lab is available only inside tests and hooks');
    return lab;
  };
  beforeAll(async () => {
    await stopLab(place);
    await startLab(place, { ...settings, machines });
    lab = await openLab(TEST_LAB);
  }, BOOT_TIMEOUT_MS[settings.backend]);
  afterAll(() => stopLab(place));
  afterEach(async ({ task }) => {
    // The connections of a failed test would keep the drains of the next tests from ending.
    if (task.result?.state === 'fail') stopAllTraffic();
    await heal(current());
    await Promise.all(machines.map((machine) => powerOn(current(), machine)));
  });
  return current;
}

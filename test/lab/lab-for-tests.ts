/** The lab that test files share. The first file boots it, and injected faults are cleared after each test. */
import { afterEach, beforeAll } from 'vitest';
import { heal, powerOn } from '../../vm-lab/faults.ts';
import { listMachines, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';
import { DEFAULT_SETTINGS, describeMismatch, type LabSettings } from '../../vm-lab/lab-settings.ts';
import { startLab, stopLab } from '../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../vm-lab/open-running-lab.ts';
import { readLabState } from '../../vm-lab/running-lab-state-file.ts';

/** Concurrent test runs need one lab each. Set LVSCTL_TEST_LAB to choose another name. */
export const TEST_LAB = process.env['LVSCTL_TEST_LAB'] ?? 'test';

/** Generous, for a busy machine. The first boot also builds the image. */
const BOOT_TIMEOUT_MS = { uml: 600_000, qemu: 2_400_000 };

export interface LabOptions extends Partial<LabSettings> {
  /** @default all */
  readonly machines?: readonly Machine[];
  /** Boots new machines from the image instead of reusing those of earlier test files. @default false */
  readonly fresh?: boolean;
}

/** Call this at the top of a test file. The returned function gives the lab inside tests and hooks. */
export function labForTests({ fresh = false, machines: selected, ...chosen }: LabOptions = {}): () => Lab {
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
    const record = await readLabState(place);
    if (fresh || (record !== undefined && describeMismatch(record, settings) !== null)) await stopLab(place);
    await startLab(place, { ...settings, machines });
    lab = await openLab(TEST_LAB);
  }, BOOT_TIMEOUT_MS[settings.backend]);
  afterEach(async () => {
    await heal(current());
    await Promise.all(machines.map((machine) => powerOn(current(), machine)));
  });
  return current;
}

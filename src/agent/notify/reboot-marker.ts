/** Detects whether the director has rebooted since the agent last started. */

import { join } from 'node:path';
import * as z from 'zod/mini';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';

interface RebootOptions extends Runtime {
  readonly stateFolder: string;
  /** A folder that a reboot empties. */
  readonly runtimeFolder: string;
}

/**
 * Calls `onReboot` at the first start after a reboot. Each boot gets an ID, which is stored in both folders. Releases
 * before 0.5.0 stored no ID, so their upgrade does not count as a reboot.
 */
export function detectReboot(options: RebootOptions, onReboot: () => void): void {
  const { stateFolder, runtimeFolder } = options;
  const open = (path: string) =>
    new StateFile<string>(options, {
      path,
      name: 'boot',
      schema: z.string(),
      consequence: 'a notify command may be missed after a reboot',
    });
  const [last, current] = [open(join(stateFolder, 'last-boot.json')), open(join(runtimeFolder, 'boot.json'))];
  const [lastId, currentId] = [last.read(), current.read()];
  if (lastId !== undefined && lastId === currentId) return;
  if (lastId !== undefined) onReboot();
  const id = options.createUuid();
  current.write(id);
  last.write(id);
}

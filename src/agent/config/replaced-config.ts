/**
 * Reads replaced-config.json. When lvsctl writes config.json and restarts the agent, it saves the previous
 * configuration in this file. Release 0.2 and older do not write names.json. The agent then needs the previous
 * configuration to find out which realservers and services the names in the stored drains refer to.
 */

import { join } from 'node:path';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { type StoredConfig, storedConfigSchema } from './config-schema.ts';

/** Passes the replaced configuration to `use`, if there is one, and then removes the file. */
export function consumeReplacedConfig(runtime: Runtime, folder: string, use: (stored: StoredConfig) => void): void {
  const path = join(folder, 'replaced-config.json');
  const file = new StateFile<StoredConfig>(runtime, {
    path,
    name: 'config',
    schema: storedConfigSchema,
    consequence: 'drains may not follow a realserver or service that was just renamed',
  });
  const stored = file.read();
  if (stored !== undefined) use(stored);
  try {
    file.writeOrThrow(undefined);
  } catch (error) {
    const message = `cannot remove ${path}: ${(error as Error).message}`;
    runtime.journal.log('error', 'agent.state_write_failed', message, { path });
  }
}

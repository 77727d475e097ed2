/**
 * The list of modules that a host loads at boot (modules-load.d(5)). A missing module would fail the systemd unit, so
 * optional modules are written as comments, which systemd skips and the director's boot script reads.
 */
import type { DesiredModule } from './desired-host.ts';

/** Marks a module that is loaded only if the kernel has it. */
export const OPTIONAL_MODULE_PREFIX = '#optional ';

/** Returns an empty string if no file is needed. */
export function renderModulesFile(modules: readonly DesiredModule[]): string {
  return modules.map(({ name, required }) => `${required ? '' : OPTIONAL_MODULE_PREFIX}${name}\n`).join('');
}

/** The limits on the size of an inventory, in addition to those that apply to every file. */
import { describeLimit, INPUT_LIMITS } from '../../model/input-limits.ts';

const LIMITS = {
  hosts: INPUT_LIMITS.inventoryHosts,
  groups: 20_000,
  /** A host counts each time that it is listed. */
  'host entries': 300_000,
  variables: INPUT_LIMITS.values,
  lines: INPUT_LIMITS.lines,
  'characters in a line': 65_536,
  /** Each host and group counts once for every group that contains it, directly or indirectly. */
  'group memberships': 1_000_000,
  'levels of groups': INPUT_LIMITS.nesting,
  files: INPUT_LIMITS.includedFiles,
} as const;

/** Ends the loading of an inventory at once, because the rest would only cost time and memory. */
export class InventoryLimitError extends Error {}

/** @throws InventoryLimitError */
export function enforceLimit(things: keyof typeof LIMITS, count: number): void {
  if (count > LIMITS[things])
    throw new InventoryLimitError(`the inventory has ${describeLimit(LIMITS[things], things)}`);
}

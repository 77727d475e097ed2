import { readFileSync } from 'node:fs';

/** Returns an example topology without its `check_defaults`, for a test that sets its own or runs an earlier release. */
export function readWithDefaultTiming(name: string): string {
  const text = readFileSync(new URL(`../inventory/topologies/${name}.yaml`, import.meta.url), 'utf8');
  return text.replace(/^check_defaults:.*\n/m, '');
}

/** Compares the kernel of a host with the release that introduced a feature or a fix. */
import type { SystemFacts } from '../facts/os-and-architecture.ts';

/** Whether the host runs an older Linux than `[major, minor]`. False if its version is unknown. */
export function isKernelBefore(
  { kernel }: Pick<SystemFacts, 'kernel'>,
  [major, minor]: readonly [number, number],
): boolean {
  const [, hostMajor, hostMinor] = /^(\d+)\.(\d+)/.exec(kernel ?? '') ?? [];
  return Number(hostMajor) < major || (Number(hostMajor) === major && Number(hostMinor) < minor);
}

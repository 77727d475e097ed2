import type { KernelRequirement } from '../desired/kernel-requirements.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** Returns a message for each requirement that the kernel is too old for. An unknown kernel version is accepted. */
export function checkKernelVersion(
  requirements: readonly KernelRequirement[],
  { kernel }: HostFacts['system'],
): string[] {
  const [, major = '', minor = ''] = /^(\d+)\.(\d+)/.exec(kernel ?? '') ?? [];
  if (major === '') return [];
  const [hostMajor, hostMinor] = [Number(major), Number(minor)];
  return requirements
    .filter(
      ({ atLeast: [requiredMajor, requiredMinor] }) =>
        hostMajor < requiredMajor || (hostMajor === requiredMajor && hostMinor < requiredMinor),
    )
    .map(
      ({ what, atLeast }) =>
        `${what}, which requires Linux ${atLeast.join('.')}, but this host runs ${kernel}. Upgrade the kernel, or use \`tunnel: { type: ipip }\`.`,
    );
}

import type { KernelRequirement } from '../desired/kernel-requirements.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** Needs that the host's kernel is too old for: sentences without its name in front. One whose version is not told is believed. */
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
        `${what}, for which IPVS needs Linux ${atLeast.join('.')}, and this is ${kernel}; upgrade it, or use \`tunnel: { type: ipip }\`.`,
    );
}

/** Minimum director kernel versions for the features that the topology uses. */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';

export interface KernelRequirement {
  /** Human-readable description of the feature. */
  readonly what: string;
  /** Minimum Linux version as [major, minor]. */
  readonly atLeast: readonly [number, number];
}

/**
 * Lists the minimum kernel versions that the tunnels of these services need. The version must be checked, because the
 * kernel silently ignores tunnel attributes that it does not know (include/uapi/linux/ip_vs.h). Linux before 5.2 would
 * send plain IPIP, and Linux before 5.3 would send GUE without a checksum.
 */
export function listKernelRequirements(services: readonly ServiceConfig[]): KernelRequirement[] {
  return services.filter(isTunnelled).flatMap(({ name, tunnel: { type, checksum } }): KernelRequirement[] => {
    if (type === 'ipip') return [];
    const what = `service ${name} uses a ${type} tunnel${type === 'gue' && checksum ? ' with checksums' : ''}`;
    return [{ what, atLeast: type === 'gue' && !checksum ? [5, 2] : [5, 3] }];
  });
}

function isTunnelled({ mode, sorry }: ServiceConfig): boolean {
  return mode === 'tun' || (sorry?.kind === 'host' && sorry.mode === 'tun');
}

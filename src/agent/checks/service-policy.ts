/** Answers the questions that the weights of the IPVS table ask about the health of a service. Does no I/O. */

import type { ServicePolicy } from '../../model/table/table-inputs.ts';
import { getSessionHolder } from './health/one-writer.ts';
import { isKeptByFailOpen, type ServiceHealth, type ServiceRules } from './health/service-health.ts';
import type { ServiceMember } from './health/service-member.ts';

export function buildServicePolicy(
  health: ServiceHealth,
  { failOpen }: ServiceRules,
  members: readonly ServiceMember[],
  nowMs: number,
): ServicePolicy {
  const { servingSince, writer } = health;
  const holder = writer === undefined ? null : getSessionHolder(writer);
  const holderName = holder === null ? undefined : members.find(({ id }) => id === holder)?.name;
  return {
    isFailOpen: (realserver) => isKeptByFailOpen(health, realserver),
    servedMs: (realserver) => nowMs - (servingSince.get(realserver) ?? nowMs),
    isSorryActive: health.isSorryActive,
    isWaiting: (realserver) => !servingSince.has(realserver),
    isSuspect: (realserver) => health.suspects.has(realserver),
    hasFailedBack: health.standbys === null && health.servingQuorum === 'up',
    isSuperseded: (realserver) => holder !== null && realserver !== holderName,
    isReplaced: (realserver) =>
      servingSince.size > 0 || members.some(({ name, hasShownRole }) => hasShownRole && name !== realserver),
    hasJoinedWithin: (ms) => servingSince.values().some((sinceMs) => nowMs - sinceMs <= ms + failOpen.windowMs),
  };
}

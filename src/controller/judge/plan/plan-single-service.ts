/**
 * Implements `--service NAME`: takes the running configuration and replaces one service with its version from the
 * topology. All other topology changes are left for a full apply. Does no I/O.
 */

import { listAnnouncedVips } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import { areOverlapping } from '../../../model/config/listeners.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { omitOtherShares } from '../../host/operations/cluster-shares.ts';

/** The reason why a service cannot be applied on its own. */
export interface SingleServiceProblem {
  readonly problem: string;
}

export function mergeSingleService(running: Config, topology: Config, name: string): Config | SingleServiceProblem {
  const wanted = topology.services.find((service) => service.name === name);
  if (wanted === undefined && !running.services.some((service) => service.name === name)) {
    return { problem: `service ${name} is neither in the topology nor running on the cluster` };
  }
  const others = running.services.filter((service) => service.name !== name);
  const vips = [
    ...running.instances.flatMap((instance) => [...instance.vips, ...instance.extraVips]),
    ...running.directors.flatMap((director) => director.vips),
  ];
  const held = [...vips.map(({ address }) => address), ...(running.externalVips ?? []), ...listAnnouncedVips(running)];
  const unassigned = wanted?.listen.find(({ address }) => !held.includes(address));
  if (unassigned)
    return { problem: `it listens on ${unassigned.address}, which is not a VIP of the running cluster yet` };
  const isAnnounced = wanted?.listen.some(({ address }) => listAnnouncedVips(running).includes(address)) ?? false;
  if (isAnnounced !== (wanted?.announced ?? false)) return { problem: 'its VIP moves to or from `bgp`' };
  const conflicting = others.find(({ listen }) =>
    listen.some((listener) => wanted?.listen.some((own) => areOverlapping(own, listener)) ?? false),
  );
  if (conflicting) return { problem: `service ${conflicting.name} still uses the same address and port` };
  const used = new Set(wanted?.realservers.map((realserver) => realserver.name));
  const known = new Set(running.realservers.map((realserver) => realserver.name));
  const at = running.services.findIndex((service) => service.name === name);
  const services = wanted === undefined ? others : others.toSpliced(at < 0 ? others.length : at, 0, wanted);
  return {
    ...running,
    realservers: [
      ...running.realservers,
      ...topology.realservers.filter((realserver) => used.has(realserver.name) && !known.has(realserver.name)),
    ],
    services,
  };
}

/**
 * Computes the sysctls for a host when only one service is applied. Keeps the sysctls that lvsctl has already set, and
 * adds those that the service needs. The existing sysctls are taken from the host, because the running agent
 * configuration contains no per-host sysctls.
 */
export function preserveSysctls(wanted: DesiredHost, facts: HostFacts): DesiredHost {
  const { files, originals } = omitOtherShares(wanted, facts);
  const lines = (files[MANAGED_PATHS.sysctl]?.content ?? '').split('\n');
  const set = lines.flatMap((line) => {
    const [, key = '', value = ''] = /^-(\S+) = (.*)$/.exec(line) ?? [];
    return Object.hasOwn(originals, key) ? [[key, value] as const] : [];
  });
  const existing = Object.fromEntries(set);
  const added = Object.entries(wanted.sysctls).filter(([key]) => !Object.hasOwn(existing, key));
  return { ...wanted, sysctls: { ...existing, ...Object.fromEntries(added) } };
}

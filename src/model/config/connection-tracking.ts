/**
 * Decides which services a director keeps out of connection tracking. net.ipv4.vs.conntrack applies to all services.
 * conntrack never sees the end of a DR or TUN connection, and IPVS drops a SYN that matches such a leftover entry
 * (ip_vs_core.c, ip_vs_conn_uses_old_conntrack). A client that reuses a source port would wait 1 s for its second SYN.
 */
import type { Address } from '../address.ts';
import type { Config } from './config.ts';
import { isSyncActive, runsConntrackd } from './connection-sync.ts';
import type { Listener } from './listen-address-schema.ts';
import { hasSeveralPorts } from './listeners.ts';
import { listMasqueradedSources } from './masquerading.ts';
import type { ServiceConfig } from './virtual-service.ts';

/** Whether IPVS keeps conntrack entries. Source NAT needs them, because the kernel stores a translation there. */
export function keepsConntrackEntries({ ipvs, services }: Config): boolean {
  return ipvs.sysctl?.['conntrack'] === '1' || services.some(({ sourceNat }) => sourceNat !== undefined);
}

/**
 * Returns the VIP that is the source of a service's connections, if a new MASTER restores them. Only for the VIP of a
 * VRRP instance does the agent know when it arrives.
 */
export function findKeptSource(config: Config, { sourceNat }: ServiceConfig): Address | undefined {
  if (sourceNat === undefined || sourceNat === true || !isSyncActive(config)) return undefined;
  const isSource = ({ address }: { readonly address: Address }): boolean => address === sourceNat;
  return config.instances.some(({ vips, extraVips }) => vips.some(isSource) || extraVips.some(isSource))
    ? sourceNat
    : undefined;
}

/** Whether a director can inherit the conntrack entries of another director. */
export function inheritsConntrackEntries(config: Config): boolean {
  return runsConntrackd(config) || config.services.some((service) => findKeptSource(config, service));
}

/** Divides the DR and TUN services of a director that keeps conntrack entries. Both lists are empty on other directors. */
export function divideDirectServices(config: Config): Record<'untracked' | 'tracked', ServiceConfig[]> {
  if (!keepsConntrackEntries(config)) return { untracked: [], tracked: [] };
  const translated = listTranslatedAddresses(config);
  // A rule for many ports would also match the NAT packets of that address. Another program's marks may need conntrack.
  const canExempt = (service: ServiceConfig): boolean =>
    !usesNat(service) &&
    service.externalMark === undefined &&
    !service.listen.some((listener) => hasSeveralPorts(listener) && translated.has(listener.address));
  const direct = config.services.filter(({ mode }) => mode !== 'nat');
  return { untracked: direct.filter(canExempt), tracked: direct.filter((service) => !canExempt(service)) };
}

/** Lists the addresses that receive packets of NAT connections whose conntrack entry is in use. */
export function listTranslatedAddresses(config: Config): ReadonlySet<string> {
  const tracked = keepsConntrackEntries(config) ? config.services.filter(usesNat) : [];
  const sources = [
    ...config.services.map(({ sourceNat }) => sourceNat),
    ...listMasqueradedSources(config).map(({ to }) => to),
  ];
  return new Set([
    ...tracked.flatMap(({ listen }) => listen.map(({ address }) => address)),
    ...sources.filter((source) => typeof source === 'string'),
  ]);
}

export function listUntrackedListeners(config: Config): Listener[] {
  return divideDirectServices(config).untracked.flatMap(({ listen }) => listen);
}

function usesNat({ mode, sorry }: ServiceConfig): boolean {
  return mode === 'nat' || (sorry?.kind === 'host' && sorry.mode === 'nat');
}

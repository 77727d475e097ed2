/**
 * Diagnostic rules for the first half of a client request's path: DNS, which director has the VIP, ARP and the IPVS
 * table. Does no I/O.
 */

import type { Address } from '../../../model/address.ts';
import { listAnnouncedVips } from '../../../model/config/bgp.ts';
import { formatExportCommand } from '../../../model/config/unmanaged-realservers.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import { findHeldVip } from '../verify/path-finding.ts';
import { type ClusterEvidence, type HostEvidence, toSubject } from './diagnostic-data.ts';

export function diagnoseDns({ config, names }: ClusterEvidence): Finding[] {
  return Object.entries(config.dns).flatMap(([name, wanted]) => {
    const found = names[name];
    if (found === undefined) return [];
    const missing = typeof found === 'string' ? wanted : wanted.filter((address) => !found.includes(address));
    if (missing.length === 0) return [];
    const evidence = typeof found === 'string' ? found : `on this machine it resolves to ${found.join(', ')}`;
    const fix = 'lvsctl export dns   # prints the records that the zone needs';
    return createFinding('path.name_unresolved', { evidence }, `${name} does not resolve to ${missing.join(', ')}`, [
      fix,
    ]);
  });
}

type ReachableHost = HostEvidence & { readonly read: NonNullable<HostEvidence['read']> };

function listReachableDirectors({ hosts }: ClusterEvidence): ReachableHost[] {
  return hosts.filter((host): host is ReachableHost => host.wanted.director !== null && host.read !== null);
}

export function diagnoseMissingVips(evidence: ClusterEvidence): Finding[] {
  return listReachableDirectors(evidence).flatMap(({ host, read: { facts } }) =>
    (facts.agent?.state?.vrrp.instances ?? [])
      .filter(({ state }) => state === 'MASTER')
      .flatMap(({ name, vips, probingVips }) =>
        listConfiguredVips(evidence, name)
          .filter((vip) => vips.includes(vip) && !probingVips?.includes(vip))
          .filter((vip) => findHeldVip(facts.network.addresses, vip) === undefined)
          .map((vip) =>
            createFinding(
              'path.vip_not_held',
              { director: host, evidence: 'ip address show' },
              `${host} is MASTER of ${name} but does not have the VIP ${vip}`,
              [`ssh ${host} systemctl restart lvs-vrrp`],
            ),
          ),
      ),
  );
}

function listConfiguredVips({ config }: ClusterEvidence, instance: string): Address[] {
  return config.instances.flatMap(({ name, vips }) => (name === instance ? vips.map(({ address }) => address) : []));
}

/** Reports a realserver that uses a VIP as an address of its own. No ARP setting can repair that. */
export function diagnoseAddressConflicts({ config, hosts }: ClusterEvidence): Finding[] {
  const managed = config.instances.flatMap((instance) => [...instance.vips, ...instance.extraVips]);
  const vips = [...managed.map(({ address }) => address), ...(config.externalVips ?? []), ...listAnnouncedVips(config)];
  return hosts
    .filter(({ wanted }) => wanted.director === null)
    .flatMap(({ host, read }) =>
      vips.flatMap((address): Finding[] => {
        const own = findHeldVip(read?.facts.network.addresses ?? [], address);
        if (own === undefined) return [];
        const evidence = `${host} has ${address} on ${own.device} (MAC address ${read?.vitals.interfaces[own.device]?.mac ?? 'unknown'})`;
        const message = `the VIP ${address} is also an address of ${host}, so two hosts claim it`;
        const fix = `choose another VIP, or remove ${address} from ${own.device} in the network configuration of ${host}, unless SSH uses it`;
        return [createFinding('path.vip_on_realserver', { realserver: host, evidence }, message, [fix])];
      }),
    );
}

/** Checks that only the director that has a VIP answers ARP for it. */
export function diagnoseArp(evidence: ClusterEvidence): Finding[] {
  const directors = listReachableDirectors(evidence);
  const macs = new Map(
    evidence.hosts.flatMap((host) =>
      Object.values(host.read?.vitals.interfaces ?? {}).map(({ mac }) => [mac, host] as const),
    ),
  );
  const dips = new Set<string>(evidence.config.directors.flatMap(({ dips }) => dips.map(({ address }) => address)));
  return directors.flatMap(({ host, read: { vitals, arpAnswers } }) => {
    // Only the neighbour table shows IPv6 and proxy ARP, which ignores probes.
    const answers = [
      ...Object.entries(vitals.neighbours),
      ...arpAnswers.map(({ address, mac }) => [address, mac] as const),
    ];
    // A MAC address that also answers for a director's own address leads to that director, as a cloud's network does.
    const harmless = new Set(answers.flatMap(([address, mac]) => (dips.has(address) && !macs.has(mac) ? mac : [])));
    return answers.flatMap(([vip, mac]): Finding[] => {
      const owners = directors.filter((director) => holdsAddress(director, vip)).map((director) => director.host);
      const responder = macs.get(mac);
      if (owners.length === 0 || dips.has(vip) || harmless.has(mac) || isVirtualMac(mac)) return [];
      if (responder !== undefined && holdsAddress(responder, vip)) return [];
      const unmanaged = findUnmanagedRealserver(evidence, vitals.neighbours, mac);
      // In a cloud, the network itself may answer for an external VIP.
      if (!responder && !unmanaged && evidence.config.externalVips?.includes(vip as Address)) return [];
      return [describeArpAnswer({ host, vip, mac, owners }, responder, unmanaged)];
    });
  });
}

function describeArpAnswer(
  { host, vip, mac, owners }: { host: string; vip: string; mac: string; owners: readonly string[] },
  responder: HostEvidence | undefined,
  unmanaged: string | undefined,
): Finding {
  const subject = responder ? toSubject(responder) : { realserver: unmanaged ?? null };
  const message = `${responder?.host ?? unmanaged ?? 'a host outside the topology'} answers ARP for ${vip}, which belongs to ${owners.join(', ')}`;
  const fix = unmanaged === undefined ? suggestArpFix(responder, vip, mac) : suggestOwnerScript(unmanaged);
  return createFinding(
    'path.wrong_arp_answer',
    { ...subject, evidence: `${host} resolved the VIP to ${mac}` },
    message,
    [fix],
  );
}

function findUnmanagedRealserver(
  { config }: ClusterEvidence,
  neighbours: Readonly<Record<string, string>>,
  mac: string,
): string | undefined {
  return config.realservers.find(({ unmanaged, rips }) => unmanaged && rips.some((rip) => neighbours[rip] === mac))
    ?.name;
}

function suggestOwnerScript(realserver: string): string {
  return `${formatExportCommand(realserver)}   # prints the ARP settings that the owner of ${realserver} must apply`;
}

/** `arp_ignore` helps only if the host has the VIP on another interface than the one that receives the request. */
function suggestArpFix(responder: HostEvidence | undefined, vip: string, mac: string): string {
  if (responder === undefined)
    return `find the host with MAC address ${mac} and remove ${vip} from it and from its network configuration`;
  return responder.read?.facts.network.addresses.some(({ address }) => address === vip)
    ? `ssh ${responder.host} sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2   # to keep both after a reboot, set them in the sysctl map of ${responder.host} in the topology`
    : `look for proxy ARP on ${responder.host}: ip neigh show proxy; sysctl -a -r proxy_arp`;
}

/** Whether the address is a virtual router MAC address (RFC 9568 section 7.3). */
function isVirtualMac(mac: string): boolean {
  return mac.startsWith('00:00:5e:00:0');
}

function holdsAddress({ read }: HostEvidence, address: string): boolean {
  return findHeldVip(read?.facts.network.addresses ?? [], address as Address) !== undefined;
}

/** An event of release 0.1.0 has no code, so only this text identifies it. */
const LEGACY_EXTERNAL_CHANGE_TEXT = 'something else has changed the table';

function isExternalChange({ kind, code, message }: AgentEvent): boolean {
  if (code !== undefined) return code === 'ipvs.external_change';
  return kind === 'ipvs' && message.includes(LEGACY_EXTERNAL_CHANGE_TEXT);
}

/** Reports agents that do not respond, and changes to the IPVS table made by other programs. */
export function diagnoseAgents(evidence: ClusterEvidence): Finding[] {
  return listReachableDirectors(evidence).flatMap(({ host, plan, read }): Finding[] => {
    if (plan.unmanaged) return [];
    const { agent } = read.facts;
    if (!agent?.state) {
      const message = `the agent on ${host} is not responding, so this director runs no health checks`;
      const fixes = [`ssh ${host} systemctl restart lvs-agent`, 'lvsctl apply   # if the agent is not installed'];
      return [
        createFinding(
          'host.agent_silent',
          { director: host, evidence: agent?.silence ?? 'no agent is installed' },
          message,
          fixes,
        ),
      ];
    }
    const change = read.events.findLast(isExternalChange);
    if (change === undefined) return [];
    const evidence = `${new Date(change.at).toISOString().slice(11, 19)} UTC: ${change.message}`;
    const message = `another program changed the IPVS table on ${host}; lvs-agent has restored it`;
    const fix = 'disable the program that changes IPVS on this host, such as a script, a cron job or ldirectord';
    return [createFinding('host.table_changed', { director: host, evidence }, message, [fix])];
  });
}

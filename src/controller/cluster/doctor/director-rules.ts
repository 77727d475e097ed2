/**
 * Diagnostic rules for the first half of a client request's path: DNS, which director has the VIP, ARP and the IPVS
 * table. Does no I/O.
 */

import type { Address } from '../../../model/address.ts';
import { TUNNEL_DEVICES } from '../../../model/config/local-realservers.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import type { ClusterEvidence, HostEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

export function diagnoseDns({ config, names }: ClusterEvidence): Finding[] {
  return Object.entries(config.dns).flatMap(([name, wanted]) => {
    const found = names[name] ?? 'the name was not looked up';
    const missing = typeof found === 'string' ? wanted : wanted.filter((address) => !found.includes(address));
    if (missing.length === 0) return [];
    const seen = typeof found === 'string' ? found : `on this machine it resolves to ${found.join(', ')}`;
    return [
      {
        step: 'dns',
        severity: 'problem',
        host: null,
        service: null,
        seen,
        what: `${name} does not resolve to ${missing.join(', ')}`,
        mend: ['lvsctl export dns   # prints the records that the zone needs'],
      },
    ];
  });
}

type ReachableHost = HostEvidence & { readonly read: NonNullable<HostEvidence['read']> };

function listReachableDirectors({ hosts }: ClusterEvidence): ReachableHost[] {
  return hosts.filter((host): host is ReachableHost => host.wanted.director !== null && host.read !== null);
}

/** Checks that each instance has exactly one MASTER and that the MASTER has the VIPs. */
export function diagnoseVipOwnership(evidence: ClusterEvidence): Finding[] {
  const directors = listReachableDirectors(evidence);
  if (directors.length === 0) return [];
  return evidence.config.instances.flatMap((instance) => {
    const states = directors.flatMap(({ host, read }) => {
      const own = read.facts.agent?.state?.vrrp.instances.find(({ name }) => name === instance.name);
      return own === undefined ? [] : [{ host, ...own }];
    });
    const masters = states.filter(({ state }) => state === 'MASTER').map(({ host }) => host);
    const summary = states.map(({ host, state, cause }) => `${host} is ${state} (${cause})`).join('; ');
    const base = { step: 'owner', severity: 'problem', host: null, service: null } as const;
    if (masters.length === 0)
      return [
        {
          ...base,
          what: `${instance.name} has no MASTER, so no director has its VIPs`,
          seen: summary || 'no agent reports this instance',
          mend: [`lvsctl events --instance ${instance.name}`, 'lvsctl apply'],
        },
      ];
    if (masters.length > 1)
      return [
        {
          ...base,
          what: `split brain: ${instance.name} has several MASTERs (${masters.join(' and ')})`,
          seen: summary,
          mend: ['allow VRRP (IP protocol 112) between the directors in the network and in their firewalls'],
        },
      ];
    return diagnoseMissingVips(instance.name, masters[0] ?? '', directors);
  });
}

function diagnoseMissingVips(instance: string, master: string, directors: readonly ReachableHost[]): Finding[] {
  const { read, wanted } = directors.find(({ host }) => host === master) ?? {};
  const placed = wanted?.placed.vips ?? [];
  const vips = wanted?.director?.instances.find(({ name }) => name === instance)?.vips ?? [];
  const assigned = (read?.facts.network.addresses ?? [])
    .filter(({ address, device }) => !placed.some((vip) => vip.address === address && vip.device === device))
    .map(({ address }) => address);
  return vips
    .filter((vip) => !assigned.includes(vip))
    .map((vip) => ({
      step: 'owner',
      severity: 'problem',
      host: master,
      service: null,
      what: `${master} is MASTER of ${instance} but does not have the VIP ${vip}`,
      seen: 'ip address show',
      mend: [`ssh ${master} systemctl restart lvs-vrrp`],
    }));
}

/** Checks that only the director that has a VIP answers ARP for it. */
export function diagnoseArp(evidence: ClusterEvidence): Finding[] {
  const directors = listReachableDirectors(evidence);
  const macs = new Map(
    evidence.hosts.flatMap(({ host, read }) =>
      Object.values(read?.vitals.interfaces ?? {}).map(({ mac }) => [mac, host] as const),
    ),
  );
  return directors.flatMap(({ host, read }) =>
    Object.entries(read.vitals.neighbours).flatMap(([vip, mac]) => {
      const owners = directors
        .filter((director) => hasAddress(director, vip as Address))
        .map((director) => director.host);
      const responder = macs.get(mac);
      if (owners.length === 0 || (responder !== undefined && owners.includes(responder)) || isVirtualMac(mac))
        return [];
      return [
        {
          step: 'arp',
          severity: 'problem',
          host: responder ?? null,
          service: null,
          what: `${responder ?? 'a host outside the topology'} answers ARP for ${vip}, which belongs to ${owners.join(', ')}`,
          seen: `${host} resolved the VIP to ${mac}`,
          mend:
            responder === undefined
              ? [`find the host with MAC address ${mac} and remove ${vip} from it`]
              : [`ssh ${responder} sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2`],
        },
      ];
    }),
  );
}

/** Whether the address is a virtual router MAC address (RFC 9568 section 7.3). */
function isVirtualMac(mac: string): boolean {
  return mac.startsWith('00:00:5e:00:0');
}

/** A director that is also a realserver has the VIP on one of these devices in every VRRP state. */
const REALSERVER_DEVICES: readonly string[] = ['lo', ...Object.values(TUNNEL_DEVICES)];

export function hasAddress({ read }: HostEvidence, address: Address): boolean {
  return (
    read?.facts.network.addresses.some(
      (hostAddress) => hostAddress.address === address && !REALSERVER_DEVICES.includes(hostAddress.device),
    ) ?? false
  );
}

/**
 * The message text of the event that reports an IPVS change by another program. Events of release 0.1.0 have no code,
 * so they can be identified only by this text.
 */
const LEGACY_EXTERNAL_CHANGE_TEXT = 'something else has changed the table';

function isExternalChange({ kind, code, message }: AgentEvent): boolean {
  if (code !== undefined) return code === 'ipvs.external_change';
  return kind === 'ipvs' && message.includes(LEGACY_EXTERNAL_CHANGE_TEXT);
}

/** Reports IPVS errors from the agents, and changes to the table made by other programs. */
export function diagnoseIpvsTable(evidence: ClusterEvidence): Finding[] {
  if (evidence.config.services.length === 0) return [];
  return listReachableDirectors(evidence).flatMap(({ host, read }): Finding[] => {
    const base = { step: 'ipvs', severity: 'problem', host, service: null } as const;
    const { agent } = read.facts;
    if (!agent?.state) {
      const why = agent?.silence ?? 'no agent is installed';
      const mend = [`ssh ${host} systemctl restart lvs-agent`, 'lvsctl apply   # if the agent is not installed'];
      return [
        {
          ...base,
          what: `the agent on ${host} is not responding, so this director runs no health checks`,
          seen: why,
          mend,
        },
      ];
    }
    const { ipvs } = agent.state;
    const externalChange = read.events.findLast(isExternalChange);
    return [
      ...(ipvs.inSync && ipvs.error === null
        ? []
        : [
            {
              ...base,
              what: `the IPVS table on ${host} does not match the configuration`,
              seen: ipvs.error ?? 'reported by the agent',
              mend: [`ssh ${host} journalctl -u lvs-agent -n 20`],
            },
          ]),
      ...(externalChange === undefined
        ? []
        : [
            {
              ...base,
              what: `another program changed the IPVS table on ${host}; lvs-agent has restored it`,
              seen: `${new Date(externalChange.at).toISOString().slice(11, 19)} UTC: ${externalChange.message}`,
              mend: ['stop the program that changes IPVS on this host, such as a script, a cron job or ldirectord'],
            },
          ]),
    ];
  });
}

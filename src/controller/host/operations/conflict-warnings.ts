/** Warns about software that may change a director's addresses or IPVS table, and about the RIP of another host. */

import { formatEndpoint, getHostPrefix } from '../../../model/address.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { listFirst } from '../../../model/repeated-lines.ts';
import type { DesiredDirector, DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

type AgentState = NonNullable<NonNullable<HostFacts['agent']>['state']>;
type ServiceState = AgentState['ipvs']['services'][number];

/** These guest agents remove the addresses that the cloud provider has not assigned. */
export const CLOUD_AGENT_UNITS = ['google-guest-agent.service', 'walinuxagent.service', 'waagent.service'] as const;

export function listConflictWarnings({ director }: DesiredHost, { rivals, units, agent }: HostFacts): Finding[] {
  if (director === null || rivals === null) return [];
  const foreign = agent?.state
    ? listForeignServices(agent.state)
    : rivals.services.filter((service) => !isManagedService(service, director));
  const isRunning = (unit: string): boolean => units[`${unit}.service`]?.active ?? false;
  // Announced VIPs are on interfaces that no network manager configures.
  const endangersVips = (unit: string): boolean => isRunning(unit) && (!director.bgp || director.vips.length > 0);
  return [
    ...Object.entries(endangersVips('systemd-networkd') ? rivals.networkd : {}).map(([name, file]) =>
      hostFinding(
        'host.rival_program',
        `systemd-networkd removes the VIPs from ${name} whenever it reconfigures the interface`,
        `The agent restores them within 100 ms. To prevent this, set KeepConfiguration=yes in the [Network] section of ${toDropInPath(file)}.`,
      ),
    ),
    ...(endangersVips('NetworkManager') ? [...new Set(rivals.networkManager)] : []).map((name) =>
      hostFinding(
        'host.rival_program',
        `NetworkManager removes the VIPs from ${name} whenever it reactivates the connection`,
        `The agent restores them within 100 ms. Make another director MASTER (lvsctl failover) before you reactivate it.`,
      ),
    ),
    ...(rivals.dhcpcd
      ? [
          hostFinding(
            'host.rival_program',
            'dhcpcd is running',
            "VRRP uses the director's own address, which must not change. If that address comes from DHCP, reserve it on the DHCP server.",
          ),
        ]
      : []),
    ...(rivals.kubeProxy && director.endpoints.length > 0 ? [describeKubeProxy(director)] : []),
    ...CLOUD_AGENT_UNITS.filter((unit) => units[unit]?.active).map((unit) =>
      hostFinding(
        'host.rival_program',
        `${unit} is running and may remove addresses that the cloud provider has not assigned, including VIPs.`,
      ),
    ),
    ...(foreign.length === 0
      ? []
      : [
          hostFinding(
            'host.rival_program',
            `IPVS has services that are not in the topology (${listFirst(foreign)})`,
            `lvsctl does not change them. If another program created them, disable it, because it may also change lvsctl's services. Delete unused services with ipvsadm -D, and from the rules that ipvsadm.service loads at boot.`,
          ),
        ]),
  ];
}

/** The .network file itself may be generated, as by netplan, so a change to it would not last. */
function toDropInPath(networkFile: string): string {
  return `/etc/systemd/network/${networkFile.slice(networkFile.lastIndexOf('/') + 1)}.d/keep.conf`;
}

function describeKubeProxy({ endpoints }: DesiredDirector): Finding {
  const networks = [...new Set(endpoints.map(({ address }) => `${address}/${getHostPrefix(address)}`))];
  return hostFinding(
    'host.rival_program',
    `kube-proxy runs in IPVS mode here (kube-ipvs0 exists)`,
    `It deletes IPVS services that it does not know, which resets their connections. Make sure that ipvs.excludeCIDRs in its configuration covers ${listFirst(networks)}.`,
  );
}

/** This is usually a typo, but only a warning, because the address may be forwarded to the realserver. */
export function listMissingRipWarnings({ serves }: DesiredHost, { network: { addresses } }: HostFacts): Finding[] {
  const missing = serves.map(({ rip }) => rip).filter((rip) => !addresses.some(({ address }) => address === rip));
  return (addresses.length === 0 ? [] : [...new Set(missing)]).map((rip) =>
    hostFinding(
      'host.rip_missing',
      `this host does not have the address ${rip}, its rip in the topology`,
      `Correct the rip, unless that address is forwarded to this host.`,
    ),
  );
}

/** Without a running agent, lvsctl counts as its own the configured services and those in its fwmark range. */
function isManagedService(service: string, { listeners, reservedMarks: { first, last } }: DesiredDirector): boolean {
  const mark = Number(/^fwm (\d+)$/.exec(service)?.[1] ?? 0);
  return listeners.includes(service) || (mark >= first && mark <= last);
}

/** Leaves out a service of an earlier topology that is still draining. */
function listForeignServices({ ipvs }: AgentState): string[] {
  return ipvs.services
    .filter(({ name }) => name === null)
    .map(formatService)
    .filter((service) => !ipvs.leaving.some((candidate) => candidate.endsWith(` of ${service}`)));
}

function formatService({ protocol, address, port, mark }: ServiceState): string {
  if (protocol === 'fwm') return `fwm ${mark}`;
  return `${protocol} ${formatEndpoint(address, port)}`;
}

/**
 * Types that describe the complete desired state of one director or realserver. The files that lvsctl writes on the
 * host are generated from this state.
 */

import type { Address, Family } from '../../../model/address.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import type { VrrpParameters } from '../../../model/config/vrrp-compatibility.ts';
import type { FirewallAcceptRule } from '../../../model/firewall/accept-chains.ts';
import type { InboundTraffic } from '../../../model/firewall/inbound-traffic.ts';
import type { DirectorCommand } from './director-commands.ts';
import type { KernelRequirement } from './kernel-requirements.ts';

export interface DesiredHost {
  readonly host: string;
  readonly cluster: string;
  readonly identity: ClusterIdentity;
  readonly director: DesiredDirector | null;
  /** Set if the host was a director of this cluster, so that its agent must be found and removed. */
  readonly wasDirector?: true;
  /** What each cluster needs on the host. It is set once the host's state is known (see cluster-shares.ts). */
  readonly shares?: readonly ClusterShare[];
  /** Kernel modules, in load order. */
  readonly modules: readonly DesiredModule[];
  /** A dot inside an interface name is written as a slash (sysctl(8)). Single spaces separate a value's words. */
  readonly sysctls: Readonly<Record<string, string>>;
  readonly placed: RealserverNetwork;
  /** The records of `retry_refused` and `self_drain` (see restart-settings.ts). */
  readonly restarts?: readonly string[] | undefined;
  /** For each of these VIPs, the realserver needs the VIP itself (DR, TUN) or a route for replies (NAT). */
  readonly serves: readonly ServedListener[];
  /** Traffic that the host's firewall must accept. */
  readonly inbound: readonly InboundTraffic[];
  /** Whether lvsctl adds firewall rules for blocked `inbound` traffic (`firewall: manage`). */
  readonly opens: boolean;
  /** Earlier firewall rules, which an apply removes only at its end (realserver-update-phases.ts). */
  readonly stillOpen: readonly FirewallAcceptRule[];
  /** The realserver addresses that must be on-link for a director, because DR forwards by MAC address. */
  readonly onLink: readonly Address[];
}

/** What identifies the settings of a cluster on a host, if they are not recorded under the cluster's name. */
export interface ClusterIdentity {
  /** The name that the cluster had before it was renamed. */
  readonly formerName: string | null;
  /** The cluster's VIPs and gateway addresses. */
  readonly addresses: readonly Address[];
}

/** The settings that one cluster needs on a host. */
export interface ClusterShare extends Pick<DesiredHost, 'cluster' | 'placed' | 'sysctls' | 'modules' | 'restarts'> {
  readonly isDirector: boolean;
  readonly virtualSysctls: DesiredDirector['virtualSysctls'];
  readonly opened: readonly FirewallAcceptRule[];
}

/** One address on which a service listens, and how the directors forward its traffic to one realserver. */
export interface ServedListener {
  readonly service: string;
  readonly address: Address;
  readonly rip: Address;
  readonly forward: 'dr' | 'nat' | 'tun';
}

export interface DesiredModule {
  readonly name: string;
  /** An optional module is loaded only if the kernel has it. Otherwise an alternative is used. */
  readonly required: boolean;
}

/** What lvsctl configures on a realserver. A file on the host lists it, so that a later run can remove it. */
export interface RealserverNetwork extends Tunnels {
  readonly vips: readonly RealserverVip[];
  readonly returnRoute: ReturnRoute | null;
}

/** The tunnel endpoints of a realserver. */
export interface Tunnels {
  /** Whether the IPIP device tunl0 is up. */
  readonly tunnel: boolean;
  /** Whether the IPv6 tunnel device ip6tnl0 is up. */
  readonly tunnel6: boolean;
  /** UDP ports that decapsulate GUE, sorted. */
  readonly guePorts: readonly number[];
  readonly gre: GreDevice | null;
}

/** There is only one, because the kernel rejects a second keyless device that differs only in its checksum. */
export interface GreDevice {
  /** The RIP. The wildcard address cannot be used, because gre0 has it. */
  readonly local: Address;
  /** The device drops the packets that do not match this setting. */
  readonly checksum: boolean;
}

export interface RealserverVip {
  readonly device: 'lo' | 'tunl0' | 'lvs-gre';
  readonly address: Address;
  /** Always a host prefix, because a shorter one on lo would make the whole network local. */
  readonly prefixLength: 32 | 128;
}

/** NAT replies from `ports` of `rip` use a table with the default gateway `via`, except those to `direct`. */
export interface ReturnRoute {
  readonly rip: Address;
  readonly via: Address;
  /**
   * Addresses that are reached without the gateway. A health check reply must go directly to the director that
   * sent the check, even if that director is a BACKUP. The list also has the other realservers of the same services.
   */
  readonly direct: readonly Address[];
  /** The source ports of the replies, sorted, such as `tcp/80` or `udp/5000-5099`. If absent, all packets use the table. */
  readonly ports?: readonly string[];
  /** Set if all other off-link traffic of the host also uses `via`. */
  readonly hostWide?: true;
}

/**
 * The ID of the routing table for NAT replies, and the priority of its policy rule ("LV" in ASCII). The rules for the
 * addresses in `direct` use this priority minus one.
 */
export const RETURN_TABLE = 0x4c56;

export interface DesiredInstance {
  readonly name: string;
  /** The other instances of its sync group. Absent if it is in no group. */
  readonly groupMembers?: readonly string[];
  /** The configured priority, before any tracking adjustments. */
  readonly priority: number;
  /** With the address family and the interface, it identifies the virtual router (RFC 9568 section 5.2.3). */
  readonly vrid: number;
  readonly version: 2 | 3;
  readonly family: Family;
  readonly interface: string;
  /** Source address of advertisements. null means the IPv6 link-local address of `interface`. */
  readonly source: Address | null;
  readonly vips: readonly Address[];
  readonly speech: VrrpParameters;
  /** How far the clocks may differ before signed advertisements are rejected. null without HMAC. */
  readonly hmacWindowMs: number | null;
}

export interface DesiredDirector {
  readonly usesIpvs: boolean;
  readonly kernelRequirements: readonly KernelRequirement[];
  /** log2 of the number of buckets in the IPVS connection table. null if the topology sets none. */
  readonly connectionTableBits: number | null;
  /** Whether there are other directors to synchronize state with. */
  readonly exchanges: boolean;
  readonly interfaces: readonly { readonly name: string; readonly address: Address }[];
  /** The services as they appear in the IPVS table: `tcp 10.0.0.1:80`, `fwm 6`. */
  readonly listeners: readonly string[];
  /** The addresses and ports of all services, including those with a fwmark. Port 0 stands for any port. */
  readonly endpoints: readonly Listener[];
  /** The ports that the kernel's FTP helper must watch, and the ports for which the topology turns it off. */
  readonly ftpHelper?: { readonly ports: readonly number[]; readonly excludedPorts: readonly number[] };
  /** Set if the agent installs source NAT rules. */
  readonly hasNatRules?: true;
  readonly hasSyncTunnel?: true;
  readonly runsConntrackd?: true;
  /** Absent if the topology has no `bgp` section. */
  readonly bgp?: {
    readonly vips: readonly Address[];
    readonly leaseInterface: string;
    readonly routers: readonly Address[];
    /** Absent with an external routing daemon. */
    readonly birdConfig?: { readonly secret: string };
    /** The sysctl of the source ports, and the lowest one that BFD may use. Absent if no session has BFD. */
    readonly bfdPorts?: { readonly key: string; readonly first: number };
  };
  /** Limits of the topology's layout that a plan tells the operator about. */
  readonly notes?: readonly string[];
  /** The fwmark range reserved for the IPVS services that the agent creates for its own use. */
  readonly reservedMarks: { readonly first: number; readonly last: number };
  /** Instances that this director takes part in. */
  readonly instances: readonly DesiredInstance[];
  /** The virtual MAC interfaces of the agent. `DesiredHost.sysctls` can override their `virtualSysctls`. */
  readonly virtualInterfaces: readonly string[];
  readonly virtualSysctls: Readonly<Record<string, string>>;
  readonly vips: readonly { readonly address: Address; readonly interface: string }[];
  /** The tracked scripts, script checks and notify commands that the director runs. */
  readonly commands: readonly DirectorCommand[];
  /** The text of the agent's configuration, without the fields `generation` and `hash` (see agent-config.ts). */
  readonly configText: string;
  /** The number of pairs of a service and one of its realservers. */
  readonly destinationCount: number;
}

export const EMPTY_REALSERVER_NETWORK: RealserverNetwork = {
  vips: [],
  tunnel: false,
  tunnel6: false,
  guePorts: [],
  gre: null,
  returnRoute: null,
};

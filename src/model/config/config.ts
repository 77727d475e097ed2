/**
 * The validated topology: defaults applied, ranges checked, references resolved, and durations in integer milliseconds.
 * Code outside this folder never sees the raw topology. A Config is plain JSON, and lvsctl sends it to the agents
 * unchanged.
 */
import type { Address } from '../address.ts';
import type { ServiceConfig } from './virtual-service.ts';
import type { InstanceConfig, SyncGroupConfig, TrackScriptConfig } from './vrrp-instance.ts';

export interface Config {
  readonly cluster: string;
  /** SSH defaults for all hosts. A host's own `ssh` settings and the inventory override them. */
  readonly ssh: SshConfig;
  /** Absolute path of an inventory file, or null. */
  readonly inventory: string | null;
  readonly firewall: 'manage' | 'check' | 'ignore';
  readonly directors: readonly DirectorConfig[];
  readonly realservers: readonly RealserverConfig[];
  readonly scripts: readonly TrackScriptConfig[];
  readonly instances: readonly InstanceConfig[];
  readonly syncGroups: readonly SyncGroupConfig[];
  readonly sync: ConnectionSyncConfig;
  readonly ipvs: IpvsConfig;
  readonly alerts: AlertsConfig;
  readonly metrics: MetricsConfig;
  /** Records for `export dns`: name → addresses. */
  readonly dns: Readonly<Record<string, readonly Address[]>>;
  readonly services: readonly ServiceConfig[];
}

/** A secret, which must never be printed: either a reference to it (such as `${env:X}`) or its literal value. */
export interface SecretSource {
  readonly source: 'env' | 'file' | 'cmd' | 'literal';
  /** Variable name, absolute path, command line, or the literal. */
  readonly value: string;
}

export interface SshConfig {
  readonly host?: string;
  readonly user?: string;
  readonly port?: number;
  /** Path of a private key. The SSH transport expands `~`. */
  readonly identity?: string;
  readonly jump?: string;
  readonly transport?: 'ssh2' | 'openssh';
  readonly become?: 'none' | 'sudo' | 'doas';
}

export interface DirectorConfig {
  readonly name: string;
  /** The director's own IP addresses, in topology order. VRRP uses the first one unless an instance overrides it. */
  readonly dips: readonly { readonly interface: string; readonly address: Address }[];
  /** Static VIPs, which this director holds without VRRP. */
  readonly vips: readonly VipConfig[];
  readonly ssh: SshConfig;
  /** Additional sysctls from the topology. */
  readonly sysctl: Readonly<Record<string, string>>;
}

export interface RealserverConfig {
  readonly name: string;
  /**
   * The realserver's own IP addresses, one per family. SSH connects to the first one unless another host is configured.
   */
  readonly rips: readonly Address[];
  readonly weight: number;
  /**
   * The gateway for NAT replies. Scope `rip` adds a policy rule for packets from the RIP; `host` also changes the
   * default route.
   */
  readonly gateway: { readonly via: Address; readonly scope: 'rip' | 'host' } | null;
  readonly groups: readonly string[];
  readonly ssh: SshConfig;
  readonly sysctl: Readonly<Record<string, string>>;
}

export interface VipConfig {
  readonly address: Address;
  /** Defaults to 32 (IPv4) or 128 (IPv6). */
  readonly prefixLength: number;
  /** If null, the director uses the interface whose network contains the address, or else the instance's interface. */
  readonly interface: string | null;
  readonly label: string | null;
  readonly scope: 'global' | 'link' | 'host';
  readonly broadcast: Address | null;
}

/** Kernel connection sync (ipvsadm --start-daemon). Every director runs both the master and the backup daemon. */
export interface ConnectionSyncConfig {
  readonly enabled: boolean;
  /** If null, each director uses the interface of its last `dip`. */
  readonly interface: string | null;
  readonly id: number;
  /**
   * net.ipv4.vs.sync_threshold: the packet number that triggers the first sync, and the period in packets after that.
   */
  readonly threshold: readonly [number, number];
  /** Maximum size of a sync message, in bytes. */
  readonly maxlen: number;
  readonly port: number;
  readonly ttl: number;
  readonly group: Address;
}

export interface IpvsConfig {
  /** Connection timeouts in milliseconds; null keeps the kernel's value. */
  readonly timeoutsMs: { readonly tcp: number | null; readonly tcpFin: number | null; readonly udp: number | null };
  readonly connectionTableBits: number | null;
  readonly onStart: 'adopt' | 'flush';
  readonly onStop: 'keep' | 'flush';
  /** The range of firewall marks reserved for in-path probes, as a base and a prefix length of the 32-bit mark. */
  readonly probeMarks: { readonly base: number; readonly prefixLength: number };
  /**
   * The net.ipv4.vs.* sysctls, keyed by name without that prefix. Includes both defaults and values from the topology.
   */
  readonly sysctl: Readonly<Record<string, string>>;
}

/** Metrics outputs in addition to the control socket. An output is disabled when its port or path is null. */
export interface MetricsConfig {
  /** TCP port. The agent listens on the `dip` of `interface`, or on its last `dip` if `interface` is null. */
  readonly port: number | null;
  readonly interface: string | null;
  /** Absolute path on the directors. */
  readonly textfile: string | null;
}

export interface AlertsConfig {
  readonly smtp: {
    readonly server: string;
    readonly port: number;
    readonly from: string;
    readonly to: readonly string[];
    readonly helo: string | null;
    readonly tls: 'required' | 'starttls' | 'none';
    readonly user: string | null;
    readonly password: SecretSource | null;
    readonly timeoutMs: number;
  } | null;
  readonly webhook: { readonly url: string; readonly headers: Readonly<Record<string, SecretSource>> } | null;
}

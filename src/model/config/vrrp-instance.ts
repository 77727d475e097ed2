/** VRRP instances (virtual routers), their trackers and sync groups. */
import type { Address, Family } from '../address.ts';
import type { SecretSource, VipConfig } from './config.ts';

/** A program and its arguments. It is never run through a shell. */
export type Argv = readonly string[];

export interface InstanceConfig {
  readonly name: string;
  /** 1–255. */
  readonly vrid: number;
  readonly version: 2 | 3;
  /** Family of the advertised VIPs. */
  readonly family: Family;
  readonly vips: readonly VipConfig[];
  /** Addresses that move with the instance but are not listed in advertisements. */
  readonly extraVips: readonly VipConfig[];
  /** The directors that run this instance as VRRP routers, highest priority first. */
  readonly speakers: readonly VrrpRouterConfig[];
  /** VRRP routers that lvsctl does not manage, such as keepalived during a migration. */
  readonly foreignPeers: readonly Address[];
  readonly transport: 'unicast' | 'multicast';
  readonly multicastGroup: Address;
  /** A multiple of 1000 for version 2 (whole seconds) or of 10 for version 3 (centiseconds). */
  readonly advertIntervalMs: number;
  readonly checksum: 'pseudo-header' | 'plain';
  /** Version 2 simple password, at most 8 bytes. */
  readonly authentication: { readonly pass: SecretSource } | null;
  readonly hmac: { readonly key: SecretSource; readonly mode: 'receive' | 'permissive' | 'enforce' } | null;
  readonly preempt: boolean;
  readonly preemptDelayMs: number;
  readonly virtualMac: { readonly enabled: boolean; readonly transmitFrom: 'virtual' | 'base' };
  readonly garp: GarpConfig;
  readonly track: {
    readonly interfaces: readonly { readonly name: string; readonly weight: number }[];
    readonly scripts: readonly { readonly name: string; readonly weight: number }[];
    readonly services: readonly { readonly name: string; readonly weight: number }[];
    readonly files: readonly { readonly path: string; readonly weight: number }[];
  };
  readonly startAfter: { readonly linkUpMs: number; readonly verdicts: boolean };
  readonly notify: NotifyConfig;
  readonly alert: boolean;
}

export interface VrrpRouterConfig {
  readonly director: string;
  readonly interface: string;
  /**
   * Source address of advertisements: the `dip` of the interface. If null, the director uses its IPv6 link-local
   * address.
   */
  readonly source: Address | null;
  /** 1–255; 255 is the address owner. */
  readonly priority: number;
}

export interface GarpConfig {
  /**
   * Gratuitous ARP is sent in rounds: `count` packets immediately, `again` packets after `againAfterMs`, then
   * `refreshCount` packets every `refreshMs`.
   */
  readonly count: number;
  readonly againAfterMs: number;
  readonly again: number;
  /** 0 disables the periodic refresh. */
  readonly refreshMs: number;
  readonly refreshCount: number;
  /** Gratuitous ARP sent after receiving an advertisement from a lower-priority MASTER. */
  readonly lowerPriority: { readonly count: number; readonly afterMs: number };
  /** Minimum time between two announcements. */
  readonly intervalMs: number;
}

export interface NotifyConfig {
  readonly master: Argv | null;
  readonly backup: Argv | null;
  readonly fault: Argv | null;
  readonly stop: Argv | null;
  readonly any: Argv | null;
  readonly user: string;
}

export interface TrackScriptConfig {
  readonly name: string;
  readonly run: Argv;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /**
   * With weight 0, a failure causes FAULT. A positive weight is added to the priority while up, a negative one while
   * down.
   */
  readonly weight: number;
  readonly reverse: boolean;
  readonly rise: number;
  readonly fall: number;
  readonly user: string;
  /** The state until the first run finishes. */
  readonly start: 'up' | 'down' | 'unknown';
}

export interface SyncGroupConfig {
  readonly name: string;
  readonly members: readonly string[];
  readonly notify: NotifyConfig;
  readonly alert: boolean;
}

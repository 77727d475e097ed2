/** The interface through which the scenarios control any VRRP implementation: ours, keepalived or FRR. */
import type { Family } from '../../../src/model/address.ts';
import type { VrrpLan } from '../vrrp/lan.ts';

export interface RouterConf {
  readonly version: 2 | 3;
  readonly family: Family;
  readonly transport: 'multicast' | 'unicast';
  readonly priority: number;
  readonly preempt: boolean;
  readonly intervalMs: number;
  readonly vips: readonly string[];
  /** Version 2 only. */
  readonly password: string | null;
  /** Whether the password signs an IP Authentication Header. FRR does not support this. */
  readonly usesAh?: boolean;
  /** The checksum form for version 3 over IPv4. Only our implementation supports this setting. */
  readonly checksum?: 'pseudo-header' | 'plain';
  /** The other router's address, used for unicast. */
  readonly peer: string;
}

export interface InteropRouter {
  /** The source address of its advertisements. */
  readonly source: string;
  /** Resolves once the router is BACKUP or MASTER, and so receives advertisements. */
  start(): Promise<void>;
  /** Changes the priority of the running router. */
  setPriority(priority: number): void;
  /** Stops the router cleanly. */
  stop(): void;
  /** Kills the router, so that it sends no priority-0 advertisement. */
  crash(): Promise<void>;
  /** Whether its host answers for the address. */
  holds(address: string): boolean;
}

export type RouterFactory = (lan: VrrpLan, host: string, conf: RouterConf) => InteropRouter;

/**
 * Unicast is sent from the configured address, and IPv6 multicast from the link-local one (RFC 9568 section 5.1.2.1).
 */
export function getAdvertSource(lan: VrrpLan, host: string, { family, transport }: RouterConf): string {
  if (family === 6 && transport === 'multicast') return lan.linkLocal(host);
  return getHostAddress(host, family);
}

/** Host `us` has 10.9.0.1 and fd09::1. Host `them` has 10.9.0.2 and fd09::2. */
export function getHostAddress(host: string, family: Family): string {
  return `${family === 4 ? '10.9.0.' : 'fd09::'}${host === 'us' ? 1 : 2}`;
}

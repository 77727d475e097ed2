/** Decides which connection sync daemons a director needs, and whether a running one can stay. Does no I/O. */

import { getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import {
  findSyncLink,
  getSyncInterface,
  hasSyncTunnel,
  isSyncActive,
  listSyncLinkPorts,
  SYNC_TUNNEL,
} from '../../model/config/connection-sync.ts';
import { acceptsPort } from '../../model/config/listeners.ts';
import type { SyncDaemon } from '../../model/table/ipvs.ts';
import type { InputRule } from '../kernel/firewall.ts';
import type { SyncEndpoint } from '../kernel/local-sync-daemon.ts';

/**
 * The least buffer size of the receiving daemon, which silently discards any longer message (ip_vs_sync.c,
 * ip_vs_process_message). `sync.maxlen` would be too small, because another director may send longer messages:
 * keepalived sends up to 1,472 bytes by default. This is the largest size that the kernel allocates reliably (8 pages).
 */
const RECEIVE_BYTES = 32_768;
/** The kernel lowers a `maxlen` above this size, so that a message fits in a UDP datagram over IPv6. */
const MAX_MESSAGE_BYTES = 65_487;

/**
 * Returns the connection sync daemons that this director needs. Every director runs both the master and the backup
 * daemon, whatever its VRRP state.
 */
export function buildSyncDaemons(config: Config, self: string): SyncDaemon[] {
  const device = findSyncEndpoint(config, self)?.device;
  if (config.services.length === 0 || device === undefined) return [];
  const { id, maxlen, group, port, ttl } = config.sync;
  const shared = { interface: device, id, group, port, ttl };
  return [
    { ...shared, role: 'master', maxlen },
    { ...shared, role: 'backup', maxlen: Math.max(maxlen, RECEIVE_BYTES) },
  ];
}

/** Returns where this director's receiving daemon takes messages, or undefined if the director has none. */
export function findSyncEndpoint(config: Config, self: string): SyncEndpoint | undefined {
  const { id, group, port, ttl } = config.sync;
  if (hasSyncTunnel(config)) return { device: SYNC_TUNNEL.device, address: SYNC_TUNNEL.address, id, group, port, ttl };
  const device = getSyncInterface(config, self);
  const dips = config.directors.find(({ name }) => name === self)?.dips ?? [];
  const dip = dips.find((own) => own.interface === device && getFamily(own.address) === getFamily(group));
  if (!isSyncActive(config) || device === undefined) return undefined;
  return { device, ...(dip && { address: dip.address }), id, group, port, ttl };
}

/**
 * Lists the rules that close the unicast ports of connection sync to other hosts, because nothing authenticates their
 * messages. The tunnel carries only sync messages, so that it is no way around the firewall.
 */
export function listPeerRules(config: Config, self: string): InputRule[] {
  const link = findSyncLink(config, self);
  if (link === undefined) return [];
  const family = getFamily(link.address);
  const listeners = config.services.flatMap(({ listen }) => listen).filter(({ protocol }) => protocol === 'udp');
  const ports = listSyncLinkPorts(config).flatMap((port): InputRule[] => {
    const match = { family, protocol: 'udp', port } as const;
    const vips = listeners.filter((own) => getFamily(own.address) === family && acceptsPort(own, port));
    return [
      ...link.peers.map((source) => ({ ...match, source, verdict: 'return' }) as const),
      ...vips.map(({ address }) => ({ ...match, destination: address, verdict: 'return' }) as const),
      { ...match, verdict: 'drop' },
    ];
  });
  const tunnel = { family: 4, device: SYNC_TUNNEL.device } as const;
  return hasSyncTunnel(config)
    ? [...ports, { ...tunnel, destination: config.sync.group, verdict: 'return' }, { ...tunnel, verdict: 'drop' }]
    : ports;
}

/** Whether a running daemon does the job of the desired one. A receiver may have a larger buffer and any TTL. */
export function canKeepDaemon(desired: SyncDaemon, running: SyncDaemon): boolean {
  const isSameChannel = (['interface', 'id', 'group', 'port'] as const).every((key) => desired[key] === running[key]);
  const surplusBytes = Math.min(running.maxlen, MAX_MESSAGE_BYTES) - Math.min(desired.maxlen, MAX_MESSAGE_BYTES);
  if (desired.role === 'backup') return isSameChannel && surplusBytes >= 0;
  return isSameChannel && surplusBytes === 0 && desired.ttl === running.ttl;
}

/** Decides which connection sync daemons a director needs, and whether a running one can stay. Does no I/O. */
import { getFamily } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import { getSyncInterface, isSyncActive } from '../../model/config/connection-sync.ts';
import type { SyncEndpoint } from '../kernel/local-sync-daemon.ts';
import type { SyncDaemon } from '../wire/ipvs.ts';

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
export function buildSyncDaemons({ sync, directors, services }: Config, self: string): SyncDaemon[] {
  const device = getSyncInterface({ sync, directors }, self);
  if (!isSyncActive({ sync, directors }) || services.length === 0 || device === undefined) return [];
  const { id, maxlen, group, port, ttl } = sync;
  const shared = { interface: device, id, group, port, ttl };
  return [
    { ...shared, role: 'master', maxlen },
    { ...shared, role: 'backup', maxlen: Math.max(maxlen, RECEIVE_BYTES) },
  ];
}

/** Returns where this director's receiving daemon takes messages, or undefined if the director has none. */
export function findSyncEndpoint(config: Config, self: string): SyncEndpoint | undefined {
  const { id, group, port } = config.sync;
  const device = getSyncInterface(config, self);
  const dips = config.directors.find(({ name }) => name === self)?.dips ?? [];
  const dip = dips.find((own) => own.interface === device && getFamily(own.address) === getFamily(group));
  if (!isSyncActive(config) || device === undefined) return undefined;
  return { device, ...(dip && { address: dip.address }), id, group, port };
}

/** Whether a running daemon does the job of the desired one. A receiver may have a larger buffer and any TTL. */
export function canKeepDaemon(desired: SyncDaemon, running: SyncDaemon): boolean {
  const isSameChannel = (['interface', 'id', 'group', 'port'] as const).every((key) => desired[key] === running[key]);
  const surplusBytes = Math.min(running.maxlen, MAX_MESSAGE_BYTES) - Math.min(desired.maxlen, MAX_MESSAGE_BYTES);
  if (desired.role === 'backup') return isSameChannel && surplusBytes >= 0;
  return isSameChannel && surplusBytes === 0 && desired.ttl === running.ttl;
}

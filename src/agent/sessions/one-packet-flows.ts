/**
 * Deletes the UDP entries of services with one-packet scheduling. A flow that began before the key was set keeps its
 * entry, and would never be spread. The kernel lists no entry that one-packet scheduling has made.
 */
import { hasSyncDaemons, SYNC_FLUSH_MS } from '../../model/config/connection-sync.ts';
import { isTemplate } from '../../model/ipvs-connection.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { ClosedConnections } from '../kernel/expire-closed-connections.ts';
import type { ConnectionTableAccess } from '../resync/copy-table.ts';
import { getOwners } from '../resync/entry-owners.ts';
import { pause } from '../runtime/pause.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import { listEntries } from './list-entries.ts';

export interface OnePacketOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly view: AgentView;
  readonly connectionTable: ConnectionTableAccess;
  readonly closed: ClosedConnections;
}

/** Call this when IPVS has a new configuration. The last director to get it deletes the copies on the others. */
export async function endOnePacketFlows(stored: StoredConfig, options: OnePacketOptions): Promise<void> {
  const { view, clock, journal, connectionTable, closed } = options;
  const { config, self } = stored;
  const endpoint = hasSyncDaemons(config) ? findSyncEndpoint(config, self) : undefined;
  const hasEntries = view.table.entries.some(
    ({ service, destinations }) => service.onePacket && destinations.some(({ inactive }) => inactive > 0),
  );
  if (endpoint === undefined || !hasEntries) return;
  try {
    const flows = await listEntries(
      connectionTable.listPages,
      (entry) =>
        entry.protocol === 'udp' && !isTemplate(entry) && getOwners(config).findService(entry)?.onePacket === true,
    );
    await closed.end(flows, endpoint);
    // The sync message that the kernel holds back can bring one of them back.
    await pause(clock, SYNC_FLUSH_MS);
    if (view.stored?.hash === stored.hash) await closed.end(flows, endpoint);
  } catch (error) {
    const message = `cannot spread the running UDP flows of the services with one_packet: ${(error as Error).message}`;
    journal.log('warning', 'ipvs.expire_failed', message);
  }
}

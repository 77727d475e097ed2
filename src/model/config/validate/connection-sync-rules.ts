/** Validation rules for the `sync` section. */
import { findSyncLink, isSyncedByTime } from '../connection-sync.ts';
import { keepsConntrackEntries } from '../connection-tracking.ts';
import { hasZeroRefreshPeriod } from '../resolve/ipvs-settings.ts';
import { groupBySyncGroup } from '../sync-group.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkRefreshPeriod({ rawTopology, config, report }: RuleContext): void {
  if (!config.sync.enabled || !isSyncedByTime(config.sync) || !hasZeroRefreshPeriod(rawTopology)) return;
  report(['sync', 'threshold'], 'with [0, 0] and the sysctl sync_refresh_period 0, no open connection is synced', {
    expected: 'a refresh period of at least 1 second; remove sync_refresh_period to use the default',
  });
}

function checkSomethingToSync({ config: { sync, services, directors }, root, report }: RuleContext): void {
  const section = root.kind === 'map' ? root.entries.get('sync') : undefined;
  const isWritten = section?.kind === 'map' && section.entries.size > 0;
  if (!isWritten || !sync.enabled || sync.conntrackd || services.length > 0 || directors.length < 2) return;
  report(['sync'], '`sync` copies only the IPVS connections of services, and this topology has none', {
    severity: 'warning',
    expected: '`conntrackd: true` under `sync`, which copies the state of a firewall or router; or no `sync` section',
  });
}

function checkTunnel({ rawTopology, config: { sync }, report }: RuleContext): void {
  if (sync.transport !== 'unicast') return;
  if (sync.unmanagedPeers)
    report(['sync', 'unmanaged_peers'], 'only the directors of the topology take part in unicast sync', {
      expected: 'no `unmanaged_peers`, or `transport: multicast`',
    });
  if (rawTopology.sync.group !== undefined)
    report(['sync', 'group'], 'unicast sync has no multicast group to choose', {
      expected: 'no `group`, or `transport: multicast`',
    });
}

function checkSyncAddresses({ config, report }: RuleContext): void {
  const { sync, directors } = config;
  const key = sync.transport === 'unicast' ? 'transport' : sync.conntrackd && 'conntrackd';
  if (!key || !sync.enabled || directors.length < 2 || findSyncLink(config, directors[0]?.name ?? '')) return;
  report(['sync', key], 'the directors do not all have an address of the same family on the sync interface', {
    expected: `a \`dip\` on ${sync.interface ?? 'the last interface'} of each director that is not link-local, or another \`sync.interface\``,
  });
}

function checkConntrackd({ config, report }: RuleContext): void {
  const { sync, directors, instances } = config;
  if (!sync.conntrackd) return;
  const refuse = (message: string, expected: string): void => report(['sync', 'conntrackd'], message, { expected });
  if (!sync.enabled) refuse('conntrackd does not run with `enabled: false`', 'no `enabled` under `sync`');
  if (directors.length !== 2)
    refuse(`conntrackd connects two directors, but the topology has ${directors.length}`, 'two directors');
  if (groupBySyncGroup(config, [...instances]).length !== 1)
    refuse(
      'conntrackd copies from the MASTER to the BACKUP, so all VIPs must fail over together',
      'one VRRP instance, or one sync group with all instances',
    );
  if (keepsConntrackEntries(config))
    refuse(
      'conntrackd would copy the connections of services too, and they would bypass IPVS after a failover',
      'no `source_nat` in the services of this cluster, and no `ipvs.sysctl.conntrack`',
    );
}

export const CONNECTION_SYNC_RULES: readonly Rule[] = [
  { requires: ['sync', 'ipvs'], check: checkRefreshPeriod },
  { requires: ['sync', 'services', 'directors'], check: checkSomethingToSync },
  { requires: ['sync'], check: checkTunnel },
  { requires: ['sync', 'directors'], check: checkSyncAddresses },
  { requires: ['sync', 'directors', 'vrrp', 'sync_groups'], requiresValidNames: true, check: checkConntrackd },
];

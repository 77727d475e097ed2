/** Validation rules for the `sync` section. */
import { isSyncedByTime } from '../connection-sync.ts';
import { hasZeroRefreshPeriod } from '../resolve/ipvs-settings.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkRefreshPeriod({ rawTopology, config, report }: RuleContext): void {
  if (!config.sync.enabled || !isSyncedByTime(config.sync) || !hasZeroRefreshPeriod(rawTopology)) return;
  report(['sync', 'threshold'], 'with [0, 0] and the sysctl sync_refresh_period 0, no open connection is synced', {
    expected: 'a refresh period of at least 1 second; remove sync_refresh_period to use the default',
  });
}

export const CONNECTION_SYNC_RULES: readonly Rule[] = [{ requires: ['sync', 'ipvs'], check: checkRefreshPeriod }];

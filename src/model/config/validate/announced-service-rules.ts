/** Validation rules for services on announced VIPs, whose connections can move to any director. */
import { isSyncedByTime } from '../connection-sync.ts';
import { ECMP_SYSCTLS } from '../resolve/ipvs-settings.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import { findRealserverEntryPath } from './realserver-rules.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkUnsupportedSettings(context: RuleContext): void {
  const { config, report } = context;
  for (const { name, mode, sorry, onlyWhenMaster, realservers } of config.services.filter(isAnnounced)) {
    const refuseNat = (...steps: string[]): void =>
      report(
        ['services', name, ...steps, 'mode'],
        'NAT cannot work on an announced VIP, because a reply need not pass the director that translated the request',
        { expected: 'mode dr or tun, or a VIP of a VRRP instance' },
      );
    if (mode === 'nat') refuseNat();
    else if (sorry?.kind === 'host' && sorry.mode === 'nat') refuseNat('sorry');
    if (onlyWhenMaster) {
      const message = 'the service would never be active, because an announced VIP has no MASTER';
      report(['services', name, 'only_when_master'], message, { expected: 'no `only_when_master`' });
    }
    for (const local of config.directors.filter((director) => realservers.some((own) => own.name === director.name)))
      report(
        findRealserverEntryPath(context, name, local.name),
        `director ${local.name} cannot be a realserver for an announced VIP, because it would balance the requests of the other directors again`,
        { expected: 'realservers that are not directors, or a VIP of a VRRP instance' },
      );
  }
}

/** Lists the keys with which two directors can choose different realservers for one connection. */
function listUnequalChoices(service: ServiceConfig): { readonly key: string; readonly what: string }[] {
  const { scheduler, slowStartMs, onFail, realservers } = service;
  if (scheduler !== 'mh') return [{ key: 'scheduler', what: `the scheduler ${scheduler}` }];
  const setsWeight = realservers.some(({ checks }) =>
    checks.some((check) => 'setsWeight' in check && check.setsWeight),
  );
  return [
    ...(slowStartMs > 0 ? [{ key: 'slow_start', what: '`slow_start`' }] : []),
    ...(onFail.action === 'remove' ? [{ key: 'on_fail', what: 'the removal of failed realservers' }] : []),
    ...(setsWeight ? [{ key: 'checks', what: '`sets_weight`' }] : []),
    ...('perDirector' in service ? [{ key: 'per_director', what: '`per_director`' }] : []),
  ];
}

function checkEqualChoices({ config: { services, directors, sync }, report }: RuleContext): void {
  if (directors.length < 2) return;
  for (const service of services.filter(isAnnounced)) {
    const { name, persistence, scheduler, schedulerPort } = service;
    const loss = sync.enabled ? 'a connection that moves before it is synced' : 'a connection that moves';
    for (const { key, what } of listUnequalChoices(service))
      report(
        ['services', name, key],
        `with ${what}, the directors can choose different realservers, so ${loss} to another director can be reset`,
        {
          severity: 'warning',
          expected: key === 'scheduler' ? 'the scheduler mh' : 'the default, on an announced VIP',
        },
      );
    const hostBits = service.listen[0]?.address.includes(':') ? 128 : 32;
    if (persistence !== null && (scheduler !== 'mh' || schedulerPort || persistence.netmask < hostBits))
      report(
        ['services', name, 'persistence'],
        "a new client's connections can reach different directors, which can choose different realservers until they have synced",
        { severity: 'warning', expected: 'the scheduler mh without the flag `port`, and no netmask' },
      );
  }
}

function checkKernelSettings({ config: { services, directors, sync, ipvs }, report }: RuleContext): void {
  if (!services.some(isAnnounced) || directors.length < 2) return;
  const cost =
    'when a director fails or joins, connections that are older than a drain or a new realserver can be reset';
  if (!sync.enabled)
    report(
      ['sync', 'enabled'],
      `without connection sync, only the hash keeps a connection on its realserver: ${cost}`,
      {
        severity: 'warning',
        expected: 'connection sync, if the directors share a network with multicast',
      },
    );
  else if (!isSyncedByTime(sync))
    report(['sync', 'threshold'], `syncing by packet count loses the copies of quiet connections: ${cost}`, {
      severity: 'warning',
      expected: 'no `sync.threshold`, and no `sync_refresh_period` of 0',
    });
  for (const key of Object.keys(ECMP_SYSCTLS).filter((name) => Number(ipvs.sysctl[name]) === 0))
    report(['ipvs', 'sysctl', key], 'a director would not forward packets of a connection that it does not know yet', {
      severity: 'warning',
      expected: `no \`${key}\`, which is 1 by default with \`bgp\``,
    });
}

function isAnnounced({ announced }: ServiceConfig): boolean {
  return announced === true;
}

export const ANNOUNCED_SERVICE_RULES: readonly Rule[] = [
  { requires: [], check: checkUnsupportedSettings },
  { requires: [], check: checkEqualChoices },
  { requires: [], check: checkKernelSettings },
];

/** Validates roles and standbys, and finds the settings that look like a standby but are none. */

import { waitsForPersistentClients } from '../drain-policy.ts';
import type { CheckConfig } from '../health-check.ts';
import { hasRoleCheck } from '../roles-and-standbys.ts';
import type { DestinationConfig, ServiceConfig } from '../virtual-service.ts';
import { findRealserverEntryPath } from './realserver-rules.ts';
import type { Rule, RuleContext } from './rule.ts';
import { refusesClientsAtWeightZero } from './scheduler-rules.ts';

const MYSQL_PORT = 3306;

function formatStandbyForm({ realservers }: ServiceConfig, ...standbys: string[]): string {
  const others = realservers.map(({ name }) => name).filter((name) => !standbys.includes(name));
  const entries = [...others.slice(0, 2), ...(others.length > 2 ? ['…'] : [])];
  return `\`realservers: [${[...entries, `{ name: ${standbys[0]}, standby: true }`].join(', ')}]\``;
}

function checkStandbys(service: ServiceConfig, context: RuleContext): void {
  const { name, realservers, failBack, scheduler } = service;
  const { report, rawServices } = context;
  const standby = realservers.find((own) => own.standby);
  if (standby === undefined) {
    const raw = rawServices.get(name);
    // `fail_back` is the same for all directors, and one with other realservers may need it.
    if (raw?.fail_back === undefined || raw.per_director.some(([, own]) => own['realservers'] !== undefined)) return;
    report(['services', name, 'fail_back'], '`fail_back` has no effect, because the service has no standby', {
      severity: 'warning',
      expected: 'a realserver with `standby: true`, or no `fail_back`',
    });
    return;
  }
  const steps = [...findRealserverEntryPath(context, name, standby.name), 'standby'];
  if (realservers.every((own) => own.standby || own.unused))
    report(steps, 'all realservers of the service are standbys, so they would always serve', {
      expected: 'at least one realserver without `standby`',
    });
  if (refusesClientsAtWeightZero(service))
    report(steps, `scheduler ${scheduler} without fallback refuses the clients whose hash selects a waiting standby`, {
      expected: scheduler === 'dh' ? 'another scheduler' : '`fallback: true` for the scheduler',
    });
  if (!waitsForPersistentClients(service)) return;
  report(
    ['services', name, 'drain', 'persistent'],
    'with `drain.persistent: wait`, persistent clients stay on a standby after the fail-back',
    { ...(failBack?.connections === 'keep' && { severity: 'warning' }), expected: 'drain: { persistent: move }' },
  );
}

/** A sorry server gets no VIP, and a realserver with its address serves all the time. */
function checkSorryHost(service: ServiceConfig, { config, report }: RuleContext): void {
  const { name, sorry, realservers, listen } = service;
  if (sorry?.kind !== 'host') return;
  for (const [index, { role }] of sorry.checks.entries()) {
    if (role)
      report(['services', name, 'sorry', 'checks', index, 'role'], 'a sorry server cannot have a role', {
        expected: 'a realserver with `standby: true` in place of the sorry server',
      });
  }
  const host = config.realservers.find(({ rips }) => rips.includes(sorry.address));
  if (host === undefined) return;
  const warn = (message: string): void =>
    report(['services', name, 'sorry', 'address'], message, {
      severity: 'warning',
      expected: `for a standby, ${formatStandbyForm(service, host.name)} and no \`sorry\``,
    });
  const isSamePort = ({ port }: DestinationConfig): boolean =>
    sorry.mode !== 'nat' || (port ?? listen[0]?.port) === (sorry.port ?? listen[0]?.port);
  const member = realservers.find((own) => own.name === host.name && isSamePort(own));
  if (member !== undefined && member.weight > 0 && !member.standby)
    warn(`the sorry server is also the realserver ${host.name} of this service, so it gets connections all the time`);
  const hasVip = (address: string): boolean =>
    config.services.some(
      (other) =>
        other.mode !== 'nat' &&
        other.listen.some((own) => own.address === address) &&
        other.realservers.some((own) => own.name === host.name),
    );
  const missing = sorry.mode === 'nat' ? undefined : listen.find(({ address }) => !hasVip(address));
  if (missing !== undefined)
    warn(
      `lvsctl does not put the VIP ${missing.address} on ${host.name}, because it is only the sorry server; without the VIP, it drops the requests`,
    );
}

/** The fo scheduler takes the highest weight. Among equals, the order of addition decides (ip_vs_fo.c). */
function warnAboutUnnamedPrimary(service: ServiceConfig, { report }: RuleContext): void {
  if (service.scheduler !== 'fo' || service.oneWriter) return;
  const candidates = service.realservers.filter((own) => own.weight > 0 && !own.standby && !hasRoleCheck(own));
  const highest = candidates.reduce((most, { weight }) => Math.max(most, weight), 0);
  const names = candidates.filter(({ weight }) => weight === highest).map(({ name }) => name);
  if (names.length < 2) return;
  report(
    ['services', service.name, 'scheduler'],
    `no primary is named: ${names.slice(0, 2).join(' and ')} have the same weight, so the fo scheduler can choose another one on each director`,
    {
      severity: 'warning',
      expected: `a higher \`weight\` for the primary, a check with \`role: true\`, or ${formatStandbyForm(service, ...names.slice(1))}`,
    },
  );
}

/** MySQL and MariaDB block a host after `max_connect_errors` (100) broken handshakes in a row. */
function warnAboutMysqlHandshakes({ name, listen, realservers }: ServiceConfig, context: RuleContext): void {
  const breaksHandshake = (check: CheckConfig, { port }: DestinationConfig): boolean => {
    if (check.kind !== 'tcp' || check.send !== undefined) return false;
    const own = check.target.port ?? (port || null);
    return own === null ? listen.some((listener) => listener.port === MYSQL_PORT) : own === MYSQL_PORT;
  };
  const found = realservers.find((own) => own.checks.some((check) => breaksHandshake(check, own)));
  if (found === undefined) return;
  const index = found.checks.findIndex((check) => breaksHandshake(check, found));
  const isShared = index < (context.rawServices.get(name)?.checks.length ?? 0);
  context.report(
    isShared ? ['services', name, 'checks', index] : findRealserverEntryPath(context, name, found.name),
    `this check connects to port ${MYSQL_PORT} without logging in, and MySQL blocks a director after 100 such connections in a row`,
    {
      severity: 'warning',
      expected: 'a `script` check that logs in, such as `mysqladmin ping`, or an `http` check of a health endpoint',
    },
  );
}

const CHECKS = [checkStandbys, checkSorryHost, warnAboutUnnamedPrimary, warnAboutMysqlHandshakes];

export const ROLE_AND_STANDBY_RULES: readonly Rule[] = CHECKS.map((check) => ({
  requires: ['realservers', 'groups'],
  requiresValidNames: true,
  check(context) {
    for (const service of context.config.services) check(service, context);
  },
}));

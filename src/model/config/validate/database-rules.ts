/** Validates `one_writer`, and finds the database services that risk two writers or their quiet sessions. */

import { type Family, getFamily } from '../../address.ts';
import { listAnnouncedVips } from '../bgp.ts';
import type { Config } from '../config.ts';
import { KERNEL_DEFAULT_TIMEOUTS } from '../connection-sync.ts';
import { waitsForPersistentClients } from '../drain-policy.ts';
import { formatDuration } from '../duration.ts';
import type { CheckConfig } from '../health-check.ts';
import { groupByWriter, listWriterCandidates } from '../shared-writers.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';
import { refusesClientsAtWeightZero } from './scheduler-rules.ts';

const DATABASE_PORTS: Readonly<Record<number, string>> = {
  1433: 'SQL Server',
  1521: 'Oracle',
  3306: 'MySQL',
  5432: 'PostgreSQL',
  6379: 'Redis',
  6432: 'PgBouncer',
  27017: 'MongoDB',
};

/** The default of net.ipv4.tcp_keepalive_time. */
const KEEPALIVE_MS = 7_200_000;

function findDatabase({ listen, realservers }: ServiceConfig): string | undefined {
  const ports = listen.flatMap(({ protocol, port }) => (protocol === 'tcp' ? port : []));
  const translated = ports.length === 0 ? [] : realservers.flatMap(({ port }) => port ?? []);
  return [...ports, ...translated].map((port) => DATABASE_PORTS[port]).find(Boolean);
}

/** Only a director that knows that it has the clients can choose a writer for the others. */
function hasOwnVips({ listen }: ServiceConfig, config: Config): boolean {
  const held = config.instances.flatMap(({ vips, extraVips }) => [...vips, ...extraVips]).map(({ address }) => address);
  const own = new Set([...held, ...listAnnouncedVips(config)]);
  return listen.length > 0 && listen.every(({ address }) => own.has(address));
}

function checkOneWriter(service: ServiceConfig, { config, report, rawServices }: RuleContext): void {
  const { name, realservers, onFail, scheduler } = service;
  const raw = rawServices.get(name);
  if (!service.oneWriter || raw === undefined) return;
  // biome-ignore format: a table
  const conflicts = [
    [realservers.some(({ standby }) => standby), ['realservers'], 'standbys', 'no `standby` and no `fail_back`; the order of `realservers` decides who is next'],
    [service.sorry !== null, ['sorry'], 'a sorry server, which would be a second writer', 'no `sorry`'],
    [onFail.action !== 'reset', ['on_fail', 'action'], `\`${onFail.action}\`, which leaves sessions on the old writer`, '`action: reset`, or no `action`'],
    [service.onlyWhenMaster, ['only_when_master'], '`only_when_master`, because a BACKUP must know the writer before it takes over', 'no `only_when_master`'],
    [waitsForPersistentClients(service), ['drain', 'persistent'], '`wait`, which keeps persistent clients on the old writer', '`persistent: move`'],
    [refusesClientsAtWeightZero(service), ['scheduler'], `the scheduler ${scheduler} without fallback, which refuses the clients of the other realservers`, 'the default scheduler'],
    [raw.per_director.some(([, own]) => own['realservers'] !== undefined), ['per_director'], 'realservers that differ between the directors', 'the same `realservers` on all directors'],
    [!hasOwnVips(service, config), ['one_writer'], 'a VIP that neither VRRP nor BGP manages, because the directors cannot tell which of them has the clients', 'only VIPs from `vrrp` or `bgp` in `listen`'],
  ] as const;
  for (const [applies, steps, what, expected] of conflicts)
    if (applies) report(['services', name, ...steps], `\`one_writer\` cannot be used with ${what}`, { expected });
  if (realservers.some(({ checks }) => checks.length === 0))
    report(['services', name, 'one_writer'], 'a realserver has no checks, so it stays the writer when it fails', {
      severity: 'warning',
      expected: '`checks` for the service',
    });
}

function asksForReaders(check: CheckConfig): boolean {
  const question = 'path' in check ? check.path : check.kind === 'tcp' ? JSON.stringify(check.expect) : '';
  return /replica|slave|secondary|read-?only|\/a?sync/i.test(question ?? '');
}

/** Returns how two realservers can take writes, if the service looks as if they should not. */
function explainTwoWriters(service: ServiceConfig): string | undefined {
  const used = service.realservers.filter(({ weight }) => weight > 0);
  const roles = used.flatMap(({ checks }) => checks.filter(({ role }) => role));
  const standbys = used.filter(({ standby }) => standby);
  const [database, resets] = [findDatabase(service), service.onFail.action === 'reset'];
  if (used.length < 2 || roles.some(asksForReaders) || (database === undefined && !resets)) return undefined;
  if (roles.length > 0)
    return 'if two realservers claim the role, as after the crash of a primary, both get connections';
  if (standbys.length > 1) return `its ${standbys.length} standbys get connections at the same time`;
  if (database === undefined) return undefined;
  if (used.length - standbys.length > 1) return `several ${database} servers can have connections at the same time`;
  return resets && service.failBack?.connections === 'reset'
    ? undefined
    : 'the old server keeps its connections when the standby starts or stops serving';
}

function warnAboutTwoWriters(service: ServiceConfig, { report, rawServices }: RuleContext): void {
  const why = rawServices.get(service.name)?.one_writer === undefined ? explainTwoWriters(service) : undefined;
  if (why === undefined) return;
  report(['services', service.name], `service ${service.name} can have two writers: ${why}`, {
    severity: 'warning',
    expected: '`one_writer: true`, or `one_writer: false` if that is intended',
  });
}

function warnAboutQuietSessions(service: ServiceConfig, { config, report }: RuleContext): void {
  const database = findDatabase(service);
  if (database === undefined) return;
  const timeoutMs = config.ipvs.timeoutsMs.tcp ?? KERNEL_DEFAULT_TIMEOUTS.tcpMs;
  const hosts = config.realservers.filter(({ name }) => service.realservers.some((own) => own.name === name));
  const keepaliveMs = Math.max(
    0,
    ...hosts.map(({ sysctl }) => 1_000 * Number(sysctl['net.ipv4.tcp_keepalive_time']) || KEEPALIVE_MS),
  );
  if (timeoutMs > keepaliveMs) return;
  report(
    ['services', service.name, 'listen'],
    `IPVS forgets a quiet ${database} session after ${formatDuration(timeoutMs)}, but TCP sends its first keepalive after ${formatDuration(keepaliveMs)}`,
    {
      severity: 'warning',
      expected: `\`ipvs: { timeouts: { tcp: ${formatDuration(keepaliveMs + 3_600_000)} } }\` at the top level`,
    },
  );
}

function listFamilies(group: readonly ServiceConfig[]): Set<Family> {
  return new Set(group.flatMap(({ listen }) => listen.map(({ address }) => getFamily(address))));
}

/** In one address family, lists that begin differently are the usual way to give each application its own writer. */
function checkSeparateWriters({ config, report }: RuleContext): void {
  const firstUsers = new Map<string, readonly ServiceConfig[]>();
  for (const group of groupByWriter(config.services)) {
    const [service] = group;
    if (service === undefined) continue;
    const candidates = listWriterCandidates(service).flat();
    for (const earlier of new Set(candidates.map((candidate) => firstUsers.getOrInsert(candidate, group)))) {
      const [other] = earlier;
      if (other === undefined || other === service) continue;
      const isDualStack = listFamilies(group).isDisjointFrom(listFamilies(earlier));
      if (!isDualStack && service.realservers[0]?.name !== other.realservers[0]?.name) continue;
      report(
        ['services', service.name, 'one_writer'],
        `services ${other.name} and ${service.name} lead to the same database, but each would choose its own writer, because their realservers or ports differ`,
        {
          ...(!isDualStack && { severity: 'warning' }),
          expected: 'the same ports in both, and the same `realservers` in the same order',
        },
      );
    }
  }
}

function forEachService(check: (service: ServiceConfig, context: RuleContext) => void): Rule['check'] {
  return (context) => {
    for (const service of context.config.services) check(service, context);
  };
}

export const DATABASE_RULES: readonly Rule[] = [
  ...[checkOneWriter, warnAboutTwoWriters, warnAboutQuietSessions].map(forEachService),
  checkSeparateWriters,
].map((check) => ({ requires: ['realservers', 'groups'], requiresValidNames: true, check }));

/**
 * Validation rules for `listen` entries (VIP, port and protocol) and firewall marks. No two services may use the same
 * entry or the same mark.
 */
import { formatListenAddress, getFamily } from '../../address.ts';
import type { Listener } from '../listen-address-schema.ts';
import { areOverlapping, getServiceFamily } from '../listeners.ts';
import { isProbeMark } from '../resolve/firewall-marks.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

export function formatListener(listener: Listener): string {
  return `${formatListenAddress(listener)}/${listener.protocol}`;
}

function checkDuplicateListeners({ config, report }: RuleContext): void {
  const seen = new Map<string, string>();
  for (const { name, listen } of config.services) {
    for (const [index, listener] of listen.entries()) {
      const key = formatListener(listener);
      const other = seen.get(key);
      const conflict = other === name ? 'is listed twice' : `is already used by service ${other}`;
      if (other !== undefined) report(['services', name, 'listen', index], `${key} ${conflict}`);
      seen.set(key, name);
    }
  }
}

function checkOverlappingRanges({ config, report }: RuleContext): void {
  const all = config.services.flatMap(({ name, listen }) =>
    listen.map((listener, index) => ({ name, listener, index })),
  );
  for (const sameVip of Map.groupBy(all, ({ listener }) => listener.address).values()) {
    if (sameVip.every(({ listener }) => listener.lastPort === undefined)) continue;
    for (const [position, { name, listener, index }] of sameVip.entries()) {
      const other = sameVip.slice(0, position).find((earlier) => areOverlapping(earlier.listener, listener));
      // `checkDuplicateListeners` reports equal listeners.
      if (other === undefined || formatListener(other.listener) === formatListener(listener)) continue;
      const owner = other.name === name ? 'this service' : `service ${other.name}`;
      report(
        ['services', name, 'listen', index],
        `${formatListener(listener)} overlaps ${formatListener(other.listener)} of ${owner}`,
        { expected: 'ports that no other listener uses' },
      );
    }
  }
}

function checkExternalMarks({ config, rawTopology, report }: RuleContext): void {
  const written = new Map(rawTopology.services.map(([name, { fwmark }]) => [name, fwmark]));
  for (const service of config.services) {
    const { name, listen, onlyWhenMaster } = service;
    const { mark, external, family } = written.get(name) ?? {};
    if (external && mark === 'auto') {
      report(['services', name, 'fwmark', 'mark'], 'lvsctl cannot choose a mark that another program sets', {
        expected: 'the number that the other program sets',
      });
    }
    if (family !== undefined && family !== `ipv${getServiceFamily(service)}`) {
      report(['services', name, 'fwmark', 'family'], `the addresses in \`listen\` are not ${family} addresses`, {
        expected: `ipv${getServiceFamily(service)}`,
      });
    }
    if (onlyWhenMaster && external && listen.length === 0) {
      report(['services', name, 'only_when_master'], '`only_when_master` needs the VIP of the service', {
        expected: '`listen` with the VIP and port of the marked packets',
      });
    }
  }
}

/** The kernel keeps the services of IPv4 and IPv6 apart, so an external mark can have one service in each family. */
function canShareMark({ externalMark: left }: ServiceConfig, { externalMark: right }: ServiceConfig): boolean {
  return left !== undefined && right !== undefined && left.family !== right.family;
}

function checkServiceMarks({ config, report }: RuleContext): void {
  const seen = new Map<number, readonly ServiceConfig[]>();
  const { probeMarks } = config.ipvs;
  for (const service of config.services) {
    const { name, mark } = service;
    if (mark === null) continue;
    const earlier = seen.get(mark) ?? [];
    const other = earlier.findLast((candidate) => !canShareMark(candidate, service));
    if (other !== undefined) {
      report(['services', name, 'fwmark'], `mark ${mark} is already used by service ${other.name}`, {
        expected: 'another firewall mark, or `fwmark: auto`',
      });
    }
    seen.set(mark, [...earlier, service]);
    if (isProbeMark(mark, probeMarks)) {
      const range = `0x${probeMarks.base.toString(16)}/${probeMarks.prefixLength}`;
      report(
        ['services', name, 'fwmark'],
        `mark ${mark} (0x${mark.toString(16)}) is in the range ${range}, which is reserved for probes of \`via: vip\` health checks`,
        {
          expected: 'a firewall mark outside the range set in ipvs.probe_marks',
        },
      );
    }
  }
}

function checkListenerOptions({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, listen, persistence, onePacket } = service;
    for (const [index, { port, protocol }] of listen.entries()) {
      const steps = ['services', name, 'listen', index];
      // The kernel accepts port 0 only for a persistent service (ip_vs_ctl.c, do_ip_vs_set_ctl).
      if (port === 0 && persistence === null) {
        report(steps, 'port 0 (any port) requires `persistence`', {
          expected: 'a port from 1 to 65535; alternatively, add `persistence` to this service',
        });
      }
      if (onePacket && protocol !== 'udp') {
        report(
          ['services', name, 'one_packet'],
          `\`one_packet\` works only with UDP, but this service listens on ${protocol}`,
        );
      }
    }
    checkListenerFamilies(service, report);
  }
}

function checkListenerFamilies(service: ServiceConfig, report: RuleContext['report']): void {
  const { name, listen, mark, persistence } = service;
  const families = new Set([getServiceFamily(service), ...listen.map(({ address }) => getFamily(address))]);
  if (mark !== null && families.size > 1) {
    report(['services', name, 'listen'], 'a service with `fwmark` cannot mix IPv4 and IPv6 listeners', {
      expected: 'a separate service for each address family',
    });
  }
  if (persistence !== null && families.has(4) && persistence.netmask > 32) {
    const steps = ['services', name, 'persistence', 'netmask'];
    report(steps, `the prefix length /${persistence.netmask} is too long for IPv4`, {
      expected: 'a prefix length of at most 32',
    });
  }
}

export const LISTENER_RULES: readonly Rule[] = [
  { requires: [], check: checkDuplicateListeners },
  { requires: [], check: checkOverlappingRanges },
  { requires: [], check: checkExternalMarks },
  { requires: ['ipvs'], check: checkServiceMarks },
  { requires: [], check: checkListenerOptions },
];

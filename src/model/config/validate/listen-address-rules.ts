/**
 * Validation rules for `listen` entries (VIP, port and protocol) and firewall marks. No two services may use the same
 * entry or the same mark.
 */
import { formatEndpoint, getFamily } from '../../address.ts';
import type { Listener } from '../listen-address-schema.ts';
import { isProbeMark } from '../resolve/firewall-marks.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

export function formatListener({ address, port, protocol }: Listener): string {
  return `${formatEndpoint(address, port)}/${protocol}`;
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

function checkServiceMarks({ config, report }: RuleContext): void {
  const seen = new Map<number, string>();
  const { probeMarks } = config.ipvs;
  for (const { name, mark } of config.services) {
    if (mark === null) continue;
    const other = seen.get(mark);
    if (other !== undefined) {
      report(['services', name, 'fwmark'], `mark ${mark} is already used by service ${other}`, {
        expected: 'another firewall mark, or `fwmark: auto`',
      });
    }
    seen.set(mark, name);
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

function checkListenerFamilies(
  { name, listen, mark, persistence }: ServiceConfig,
  report: RuleContext['report'],
): void {
  const families = new Set(listen.map(({ address }) => getFamily(address)));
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
  { requires: ['ipvs'], check: checkServiceMarks },
  { requires: [], check: checkListenerOptions },
];

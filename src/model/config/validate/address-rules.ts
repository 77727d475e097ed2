/** Validation rules for addresses. Each VIP and each host address must be assigned only once. */

import { type Address, getFamily } from '../../address.ts';
import { listAnnouncedVips } from '../bgp.ts';
import type { Config } from '../config.ts';
import type { PathStep } from '../parser/yaml-node-tree.ts';
import { formatKeyPath } from '../problem-reporter.ts';
import type { VipConfig } from '../schema/vip.ts';
import { suggestName } from '../suggest-name.ts';
import type { Rule, RuleContext } from './rule.ts';

export interface VipAssignment {
  readonly vip: VipConfig;
  /** The VRRP instance to which the VIP belongs, or null for a static VIP of a director. */
  readonly instance: string | null;
  readonly director: string | null;
  readonly steps: readonly PathStep[];
}

/**
 * Lists the VIPs that lvsctl manages, each with the director or VRRP instance to which it belongs. The static VIPs of
 * directors come first.
 */
export function listVipAssignments(config: Config): VipAssignment[] {
  const staticVips = config.directors.flatMap(({ name, vips }) =>
    vips.map((vip, index) => ({ vip, instance: null, director: name, steps: ['directors', name, 'vips', index] })),
  );
  const instanceVips = config.instances.flatMap(({ name, vips, extraVips }) => {
    const at = (key: string) => (vip: VipConfig, index: number) => ({
      vip,
      instance: name,
      director: null,
      steps: ['vrrp', name, key, index],
    });
    return [...vips.map(at('vips')), ...extraVips.map(at('extra_vips'))];
  });
  return [...staticVips, ...instanceVips];
}

function checkDuplicateVips({ config, report }: RuleContext): void {
  const seen = new Map<Address, VipAssignment>();
  for (const assignment of listVipAssignments(config)) {
    const before = seen.get(assignment.vip.address);
    if (before === undefined) seen.set(assignment.vip.address, assignment);
    else report(assignment.steps, `${assignment.vip.address} is already listed in ${formatKeyPath(before.steps)}`);
  }
}

function checkDuplicateHostAddresses({ config, report }: RuleContext): void {
  const seen = new Map<Address, string>();
  for (const { name, dips } of config.directors) {
    for (const dip of dips) {
      const other = seen.get(dip.address);
      if (other !== undefined) {
        const index = dips.filter((candidate) => candidate.interface === dip.interface).indexOf(dip);
        report(['directors', name, 'dip', dip.interface, index], `${dip.address} is already the address of ${other}`);
      }
      seen.set(dip.address, name);
    }
  }
  const owners = new Map<Address, string>();
  for (const { name, rips } of config.realservers) {
    for (const [index, rip] of rips.entries()) {
      const other = owners.get(rip);
      const steps = ['realservers', name, 'rip', index];
      if (other !== undefined) report(steps, `${rip} is already the address of ${other}`);
      else if (rips.findIndex((address) => getFamily(address) === getFamily(rip)) < index) {
        report(steps, `${name} already has an IPv${getFamily(rip)} address`, {
          expected: 'at most one IPv4 and one IPv6 address',
        });
      }
      owners.set(rip, name);
    }
  }
}

/**
 * Reports a VIP that is also the address of a realserver or a director. As an exception, a VIP may be the own address
 * of a director that has priority 255 (RFC 9568 section 8.3.2).
 */
function checkVipIsNotHostAddress({ config, report }: RuleContext): void {
  const rips = new Map(
    config.realservers.flatMap((realserver) => realserver.rips.map((rip) => [rip, realserver.name] as const)),
  );
  const dips = new Map(
    config.directors.flatMap(({ name, dips }) => dips.map(({ address }) => [address, name] as const)),
  );
  for (const { vip, instance, steps } of listVipAssignments(config)) {
    const realserver = rips.get(vip.address);
    if (realserver !== undefined)
      report(steps, `${vip.address} cannot be a VIP: it is the address of realserver ${realserver}`);
    const director = dips.get(vip.address);
    if (director === undefined) continue;
    const speakers = config.instances.find(({ name }) => name === instance)?.speakers ?? [];
    if (speakers.some((speaker) => speaker.director === director && speaker.priority === 255)) continue;
    report(steps, `${vip.address} cannot be a VIP: it is the address of director ${director}`, {
      expected:
        "an unused address; or `vips: []` if a cloud delivers to each director's own address; or priority 255 (address owner) for this director",
    });
  }
}

function checkListenersUseVips({ config, report }: RuleContext): void {
  const vips = new Set([
    ...listVipAssignments(config).map(({ vip }) => vip.address),
    ...(config.externalVips ?? []),
    ...listAnnouncedVips(config),
  ]);
  for (const { name, listen } of config.services) {
    for (const [index, { address }] of listen.entries()) {
      if (vips.has(address)) continue;
      report(['services', name, 'listen', index], `${address} is not a VIP of any VRRP instance or director`, {
        expected:
          'an address listed under `vips` of an instance, an announcement or a director, or in `external_vips` if something else holds it',
        suggestion: suggestName(address, vips),
      });
    }
  }
}

/**
 * Reports IPv6 VIPs that set a label, a broadcast address or a scope. IPv6 addresses have no label or broadcast
 * address, and the kernel derives the scope from the address (net/ipv6/addrconf.c).
 */
function checkIpv6VipSettings({ config, report }: RuleContext): void {
  for (const { vip, steps } of listVipAssignments(config)) {
    if (getFamily(vip.address) === 4) continue;
    const rejectKey = (key: string, message: string): void =>
      report([...steps, key], message, { expected: `no \`${key}\`` });
    if (vip.label !== null) rejectKey('label', 'an IPv6 address cannot have a label');
    if (vip.broadcast !== null) rejectKey('broadcast', 'an IPv6 address cannot have a broadcast address');
    if (vip.scope !== 'global')
      rejectKey('scope', 'the scope of an IPv6 address cannot be set; the kernel derives it from the address');
  }
}

/**
 * Checks that the VIPs of an instance fit in one advertisement packet. The limit for IPv4 is 255, because the address
 * count field is one byte (RFC 9568 section 5.2.5). The limit for IPv6 is 90, because only 1,452 bytes are available
 * for addresses.
 */
function checkAdvertisedVips({ config, report }: RuleContext): void {
  for (const { name, family, vips } of config.instances) {
    const maxVips = family === 4 ? 255 : 90;
    if (vips.length > maxVips) {
      report(['vrrp', name, 'vips'], `${vips.length} VIPs do not fit in one VRRP advertisement`, {
        expected: `at most ${maxVips} VIPs; move the other VIPs to extra_vips`,
      });
    }
    for (const [index, vip] of vips.entries()) {
      if (getFamily(vip.address) === family) continue;
      report(['vrrp', name, 'vips', index], 'the instance mixes IPv4 and IPv6 VIPs', {
        expected:
          'a separate instance for each address family; only extra_vips may contain addresses of the other family',
      });
    }
  }
}

export const ADDRESS_RULES: readonly Rule[] = [
  { requires: [], check: checkDuplicateVips },
  { requires: [], check: checkDuplicateHostAddresses },
  { requires: ['directors'], requiresValidNames: true, check: checkVipIsNotHostAddress },
  { requires: ['directors', 'vrrp', 'external_vips', 'bgp'], check: checkListenersUseVips },
  { requires: [], check: checkAdvertisedVips },
  { requires: [], check: checkIpv6VipSettings },
];

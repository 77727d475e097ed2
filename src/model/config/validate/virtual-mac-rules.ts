/** Validation rules for `virtual_mac`. */

import { getVirtualInterfaceName } from '../virtual-mac.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkVirtualMacSettings({ config, report }: RuleContext): void {
  for (const instance of config.instances.filter(({ virtualMac }) => virtualMac.enabled)) {
    const { name, virtualMac, transport, garp, speakers } = instance;
    const at = ['vrrp', name];
    if (virtualMac.transmitFrom === 'virtual' && transport === 'unicast') {
      report([...at, 'virtual_mac', 'transmit_from'], 'unicast advertisements cannot be sent from the virtual MAC', {
        expected: 'transmit_from: base, or transport: multicast',
      });
    }
    if (virtualMac.transmitFrom === 'base' && garp.refreshMs === 0) {
      const message =
        'with `transmit_from: base` and no gratuitous ARP refresh, switches forget the virtual MAC and flood its traffic to all ports';
      report([...at, 'garp', 'refresh'], message, { severity: 'warning', expected: 'refresh: 60s' });
    }
    if (speakers.some((router) => router.interface === 'lo')) {
      report([...at, 'virtual_mac'], 'the loopback interface cannot have a virtual MAC', {
        expected: 'another `interface`',
      });
    }
  }
}

/**
 * Reports `virtual_mac` for a VIP that is also a director's own address. Two interfaces would answer ARP requests for
 * that address, with different MAC addresses.
 */
function checkAddressOwners({ config, report }: RuleContext): void {
  const dips = new Set(config.directors.flatMap((director) => director.dips.map(({ address }) => address)));
  for (const { name, virtualMac, vips, extraVips } of config.instances) {
    const owned = [...vips, ...extraVips].find(({ address }) => dips.has(address));
    if (!virtualMac.enabled || owned === undefined) continue;
    report(
      ['vrrp', name, 'virtual_mac'],
      `${owned.address} cannot use a virtual MAC, because it is a director's own address`,
      {
        expected: 'a VIP that is not the address of any host',
      },
    );
  }
}

/**
 * Reports two instances on one director whose virtual MAC interfaces would have the same name. This can happen because
 * the default name depends only on the VRID and the address family.
 */
function checkInterfaceNameConflicts({ config, report }: RuleContext): void {
  const reported = new Set<string>();
  for (const { name: director } of config.directors) {
    const seen = new Map<string, InstanceConfig>();
    for (const instance of config.instances) {
      const { name, virtualMac, speakers } = instance;
      if (!virtualMac.enabled || !speakers.some((speaker) => speaker.director === director)) continue;
      const interfaceName = getVirtualInterfaceName(instance);
      const other = seen.get(interfaceName);
      if (other !== undefined && !isDuplicateVrid(instance, other, director) && !reported.has(name)) {
        const message = `the virtual MAC interface ${interfaceName} on ${director} is already used by instance ${other.name}`;
        reportNameConflict(instance, message, report);
        reported.add(name);
      }
      seen.set(interfaceName, other ?? instance);
    }
  }
}

function reportNameConflict(
  { name, virtualMac }: InstanceConfig,
  message: string,
  report: RuleContext['report'],
): void {
  if (virtualMac.name !== undefined)
    report(['vrrp', name, 'virtual_mac', 'name'], message, { expected: 'another name' });
  else report(['vrrp', name, 'vrid'], message, { expected: 'another VRID from 1 to 255, or a `virtual_mac.name`' });
}

/** Another rule reports such a pair of instances. */
function isDuplicateVrid(instance: InstanceConfig, other: InstanceConfig, director: string): boolean {
  const identify = (own: InstanceConfig): string => `${getRouterInterface(own, director)} ${own.vrid} ${own.family}`;
  return identify(instance) === identify(other);
}

function checkInterfaceNames({ config, report }: RuleContext): void {
  for (const { name, virtualMac } of config.instances) {
    if (virtualMac.name === undefined) continue;
    const at = ['vrrp', name, 'virtual_mac', 'name'];
    if (!virtualMac.enabled) report(at, '`name` has no effect without `enabled: true`', { severity: 'warning' });
    const owner = config.directors.find(({ dips }) => dips.some((dip) => dip.interface === virtualMac.name));
    if (owner !== undefined)
      report(at, `${virtualMac.name} is already an interface of director ${owner.name}`, {
        expected: 'an unused name',
      });
  }
}

function getRouterInterface({ speakers }: InstanceConfig, director: string): string | undefined {
  return speakers.find((speaker) => speaker.director === director)?.interface;
}

function checkTrackedVirtualInterfaces({ config, report }: RuleContext): void {
  const virtualInterfaces = new Set(
    config.instances.flatMap((instance) => (instance.virtualMac.enabled ? [getVirtualInterfaceName(instance)] : [])),
  );
  for (const { name, track } of config.instances) {
    for (const [index, tracked] of track.interfaces.entries()) {
      if (!virtualInterfaces.has(tracked.name)) continue;
      const message = `${tracked.name} cannot be tracked: it is a virtual MAC interface, which is up only on the MASTER`;
      report(['vrrp', name, 'track', 'interfaces', index], message, {
        expected: 'a network interface of the director that is not a virtual MAC interface',
      });
    }
  }
}

export const VIRTUAL_MAC_RULES: readonly Rule[] = [
  { requires: [], check: checkVirtualMacSettings },
  { requires: ['directors'], requiresValidNames: true, check: checkAddressOwners },
  { requires: ['directors'], requiresValidNames: true, check: checkInterfaceNameConflicts },
  { requires: [], check: checkInterfaceNames },
  { requires: [], check: checkTrackedVirtualInterfaces },
];

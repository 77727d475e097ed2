/** Validation rules for the parts of a cluster that something else manages: external VIPs and unmanaged realservers. */

import type { Address } from '../../address.ts';
import type { Config } from '../config.ts';
import { findClosestNode } from '../parser/yaml-node-tree.ts';
import { formatKeyPath } from '../problem-reporter.ts';
import { listVipAssignments } from './address-rules.ts';
import { findRealserverEntryPath } from './realserver-rules.ts';
import type { Rule, RuleContext } from './rule.ts';

function checkDuplicateExternalVips({ config, report }: RuleContext): void {
  const assignments = listVipAssignments(config);
  for (const [index, address] of (config.externalVips ?? []).entries()) {
    const steps = ['external_vips', index];
    const managed = assignments.find(({ vip }) => vip.address === address);
    if (managed !== undefined) {
      report(steps, `${address} cannot be external, because lvsctl manages it as ${formatKeyPath(managed.steps)}`, {
        expected: 'the address in only one of the two places',
      });
    } else if (config.externalVips?.indexOf(address) !== index) {
      report(steps, `${address} is already listed in external_vips`);
    }
  }
}

/**
 * Reports an external VIP that is the address of a host. A NAT service may listen on a director's own address. A DR or
 * TUN realserver would add that address to its loopback device, and could then no longer answer the director.
 */
function checkExternalVipIsNotHostAddress({ config, report }: RuleContext): void {
  for (const [index, address] of (config.externalVips ?? []).entries()) {
    const steps = ['external_vips', index];
    const director = config.directors.find(({ dips }) => dips.some((dip) => dip.address === address));
    const realserver = config.realservers.find(({ name, rips }) => name !== director?.name && rips.includes(address));
    if (realserver !== undefined)
      report(steps, `${address} cannot be a VIP: it is the address of realserver ${realserver.name}`);
    const direct = listServicesOn(config, address).find(({ mode }) => mode !== 'nat');
    if (director === undefined || direct === undefined) continue;
    report(
      steps,
      `${address} is the address of director ${director.name}, but the realservers of the ${direct.mode.toUpperCase()} service ${direct.name} must also have it, and could then not answer that director`,
      { expected: 'an address that is not listed under `dip`, or mode: nat' },
    );
  }
}

function listServicesOn({ services }: Config, address: Address): Config['services'] {
  return services.filter(({ listen }) => listen.some((listener) => listener.address === address));
}

/** Warns about a NAT gateway that can stay behind when an external VIP moves to another director. */
function checkGatewaysOfExternalVips({ config, report }: RuleContext): void {
  const { externalVips = [], directors, realservers } = config;
  if (directors.length < 2) return;
  for (const { name, gateway } of realservers) {
    if (gateway === null || externalVips.includes(gateway.via)) continue;
    const address = externalVips.find((vip) =>
      listServicesOn(config, vip).some(
        (service) => service.mode === 'nat' && service.realservers.some((realserver) => realserver.name === name),
      ),
    );
    if (address === undefined) continue;
    report(
      ['realservers', name, 'gateway'],
      `the gateway ${gateway.via} does not follow the external VIP ${address}, so NAT replies are lost while the two addresses are on different directors`,
      { severity: 'warning', expected: `a gateway that is listed in external_vips and moves together with ${address}` },
    );
  }
}

/** Rejects the settings that depend on the VRRP role of a director, or on a VIP that lvsctl adds to a director. */
function checkServicesOnExternalVips(context: RuleContext): void {
  const { externalVips = [], directors, services } = context.config;
  for (const { name, listen, onlyWhenMaster, realservers } of services) {
    const vip = listen.find(({ address }) => externalVips.includes(address))?.address;
    if (vip === undefined) continue;
    if (onlyWhenMaster) {
      const message = `the service would never be active, because the external VIP ${vip} has no MASTER`;
      context.report(['services', name, 'only_when_master'], message, { expected: 'no `only_when_master`' });
    }
    const local = directors.find((director) => realservers.some((realserver) => realserver.name === director.name));
    if (local === undefined || directors.length === 1) continue;
    context.report(
      findRealserverEntryPath(context, name, local.name),
      `director ${local.name} cannot be a realserver for the external VIP ${vip}: it would need that address at all times, but lvsctl never adds an external VIP to a director`,
      { expected: 'a VIP of a VRRP instance, or realservers that are not directors' },
    );
  }
}

function checkUnmanagedRealservers({ config, rawTopology, root, report }: RuleContext): void {
  for (const [name, { managed, ssh }] of rawTopology.realservers) {
    if (managed && ssh !== false) continue;
    const steps = ['realservers', name, managed ? 'ssh' : 'managed'];
    const managedKey = ['realservers', name, 'managed'];
    if (managed && findClosestNode(root, managedKey).path === formatKeyPath(managedKey)) {
      report(steps, '`ssh: false` means `managed: false`, which contradicts `managed: true`', {
        expected: 'only one of the two keys',
      });
    }
    if (config.directors.some((director) => director.name === name))
      report(steps, `${name} cannot be unmanaged, because it is also a director`, { expected: 'a managed realserver' });
  }
}

function checkKeysThatNeedLogin({ config, report }: RuleContext): void {
  for (const realserver of config.realservers.filter(({ unmanaged }) => unmanaged)) {
    const { name } = realserver;
    for (const key of ['ssh', 'sysctl'] as const) {
      if (Object.keys(realserver[key]).length === 0) continue;
      const message = `\`${key}\` has no effect, because lvsctl never logs in to the unmanaged realserver ${name}`;
      report(['realservers', name, key], message, { expected: `no \`${key}\`, or a managed realserver` });
    }
  }
}

export const UNMANAGED_RULES: readonly Rule[] = [
  { requires: [], check: checkDuplicateExternalVips },
  { requires: ['directors'], check: checkExternalVipIsNotHostAddress },
  { requires: ['directors', 'realservers', 'groups', 'external_vips'], check: checkGatewaysOfExternalVips },
  { requires: ['directors', 'realservers', 'groups', 'external_vips'], check: checkServicesOnExternalVips },
  { requires: [], check: checkUnmanagedRealservers },
  { requires: [], check: checkKeysThatNeedLogin },
];

/** Adds and removes the VIPs of DR and TUN realservers. */

import type { DesiredHost } from '../desired/desired-host.ts';
import { GRE_DEVICE } from '../desired/tunnels.ts';
import { getVipAddressOptions } from '../desired/vip-address-options.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { getAddedNetwork } from './preexisting-network.ts';
import { needsGreRebuild } from './tunnels.ts';

type PlacedVip = DesiredHost['placed']['vips'][number];

export const addVips: Operation = {
  name: 'VIPs',
  done: 'added the VIPs',
  decide({ placed }, facts) {
    const missing = placed.vips.filter((vip) => !isAssigned(vip, facts) || isOnRebuiltDevice(vip, placed, facts));
    const changes = missing.map((vip): Change => ({ sign: '+', what: formatVip(vip), why: 'missing' }));
    const commands = missing.map(({ address, prefixLength, device }) =>
      runCommand('ip', 'addr', 'add', `${address}/${prefixLength}`, 'dev', device, ...getVipAddressOptions(address)),
    );
    return toOperationResult(
      changes,
      commands,
      placed.vips.length === 0 ? 'no VIPs are needed' : 'all VIPs are present',
    );
  },
};

/** Removes obsolete VIPs that lvsctl added. Other addresses are not changed. */
export const removeVips: Operation = {
  name: 'former VIPs',
  done: 'removed the old VIPs',
  decide({ placed }, facts) {
    const obsolete = getAddedNetwork(facts).vips.filter(
      (vip) => isAssigned(vip, facts) && !placed.vips.some((desired) => formatVip(desired) === formatVip(vip)),
    );
    return toOperationResult(
      obsolete.map((vip): Change => ({ sign: '-', what: formatVip(vip), why: 'no longer needed' })),
      obsolete.map(({ address, prefixLength, device }) =>
        runCommand('ip', 'addr', 'del', `${address}/${prefixLength}`, 'dev', device),
      ),
      'no obsolete VIPs',
    );
  },
};

/** Recreating a GRE device removes its addresses. */
function isOnRebuiltDevice({ device }: PlacedVip, placed: DesiredHost['placed'], facts: HostFacts): boolean {
  return device === GRE_DEVICE && needsGreRebuild(placed, facts);
}

function isAssigned(vip: PlacedVip, { network }: HostFacts): boolean {
  return network.addresses.some(
    ({ device, address, prefixLength }) =>
      device === vip.device && address === vip.address && prefixLength === vip.prefixLength,
  );
}

function formatVip({ address, prefixLength, device }: PlacedVip): string {
  return `VIP ${address}/${prefixLength} on ${device}`;
}

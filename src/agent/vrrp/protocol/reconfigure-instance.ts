/** Applies new settings to a running instance in place, without sending an advertisement. */

import type { InstanceSetup, VirtualAddress } from './instance-setup.ts';
import type { Effect, EventOf, Instance, Step } from './instance-state.ts';
import { announce, getVipLifetimeSeconds } from './state-transitions.ts';
import { addressRefreshMs } from './timer-intervals.ts';

/**
 * Whether both sets of settings describe the same virtual router on the network. If not, the old instance is stopped
 * and a new one is started.
 */
export function isSameRouter(before: InstanceSetup, after: InstanceSetup): boolean {
  return (
    before.vrid === after.vrid &&
    before.version === after.version &&
    before.family === after.family &&
    before.interface === after.interface
  );
}

/**
 * Whether a MASTER can keep its role and its VIPs when new settings change the virtual router's identity, such as its
 * VRID. This is possible if the VIPs stay the same.
 *
 * The BACKUP directors must get the new settings first. They then reject the MASTER's advertisements until it is
 * updated too, so they must be kept from taking over (takeover-hold.ts).
 */
export function canKeepAddresses(before: InstanceSetup, after: InstanceSetup): boolean {
  const isSame = (address: VirtualAddress): boolean => contains(after.addresses, address);
  return before.addresses.length === after.addresses.length && mapToNewVirtualMac(before, after).every(isSame);
}

/** Whether the VIPs move to another MAC. A virtual MAC contains the VRID, so a new VRID means a new MAC. */
export function changesMac(before: InstanceSetup, after: InstanceSetup): boolean {
  return before.virtualMac !== undefined && before.virtualMac.mac !== after.virtualMac?.mac;
}

/**
 * Returns the VIPs of the old settings, with the old virtual MAC interface replaced by the one in the new settings
 * (`after`).
 */
function mapToNewVirtualMac({ addresses, virtualMac }: InstanceSetup, after: InstanceSetup): readonly VirtualAddress[] {
  const [from, to] = [virtualMac?.interface, after.virtualMac?.interface];
  if (from === undefined || to === undefined) return addresses;
  return addresses.map((address) => (address.interface === from ? { ...address, interface: to } : address));
}

/**
 * Applies new settings to a running instance. The master_down timer keeps its deadline. A MASTER sends its next
 * advertisement as scheduled, or earlier if the new interval requires that.
 */
export function reconfigureInstance(instance: Instance, { setup }: EventOf<'setup'>, nowMs: number): Step {
  const next: Instance = {
    ...instance,
    setup,
    master: getMasterIfStillAccepted(instance, setup),
    preemptFromMs: hasPreemptChanged(instance, setup) ? null : instance.preemptFromMs,
  };
  if (instance.state !== 'MASTER')
    return { instance: reconfigureNonMaster(next, nowMs), effects: removeObsoleteAddresses(instance, setup) };
  const added = setup.addresses.filter((address) => !contains(instance.setup.addresses, address));
  const effects: Effect[] = [...removeObsoleteAddresses(instance, setup)];
  if (added.length > 0) {
    const lifetime = getVipLifetimeSeconds(next);
    effects.push({ type: 'add-addresses', instance: setup.name, addresses: added, lifetimeSeconds: lifetime });
    effects.push(
      announce(
        next,
        setup.garp.count,
        added.map(({ address }) => address),
      ),
    );
  }
  const { advertIntervalMs, garp } = setup;
  return {
    instance: {
      ...next,
      masterAdvertMs: advertIntervalMs,
      advertAtMs: Math.min(instance.advertAtMs ?? nowMs, nowMs + advertIntervalMs),
      addressRefreshAtMs: Math.min(instance.addressRefreshAtMs ?? nowMs, nowMs + addressRefreshMs(advertIntervalMs)),
      announceRefreshAtMs: garp.refreshMs > 0 && instance.handingOver === null ? nowMs + garp.refreshMs : null,
    },
    effects,
  };
}

/** Returns whether the preemption settings have changed. If so, the delay set in `preempt_delay` starts again. */
function hasPreemptChanged({ setup: before }: Instance, { preempt, preemptDelayMs }: InstanceSetup): boolean {
  return before.preempt !== preempt || before.preemptDelayMs !== preemptDelayMs;
}

/**
 * Applies new settings to an instance that is not MASTER. In version 3, an interval learned from the MASTER is kept.
 * Otherwise the local interval applies (RFC 9568 section 6.4.1, RFC 3768 section 6.1). If the instance was waiting for
 * the rest of its sync group and that group no longer exists, it takes over immediately.
 */
function reconfigureNonMaster(instance: Instance, nowMs: number): Instance {
  const { setup, master, masterAdvertMs, wantsMaster } = instance;
  const isLearned = setup.version === 3 && master !== null;
  const next = { ...instance, masterAdvertMs: isLearned ? masterAdvertMs : setup.advertIntervalMs };
  return wantsMaster && setup.syncGroup === null ? { ...next, wantsMaster: false, masterDownAtMs: nowMs } : next;
}

/**
 * Returns the address of the current MASTER if this instance still accepts that MASTER's advertisements with the new
 * settings. Otherwise returns null.
 */
function getMasterIfStillAccepted(
  { setup: before, master }: Instance,
  after: InstanceSetup,
): InstanceSetup['source'] | null {
  const isAccepted =
    before.transport === after.transport &&
    (after.transport === 'unicast' ? master !== null && after.peers.includes(master) : before.group === after.group) &&
    before.password === after.password &&
    before.usesAh === after.usesAh &&
    (after.version === 3 || before.advertIntervalMs === after.advertIntervalMs);
  return isAccepted ? master : null;
}

/**
 * Returns the actions that remove the VIPs that are no longer configured. This includes VIPs that a former MASTER keeps
 * on the loopback to serve its existing connections.
 */
function removeObsoleteAddresses(
  { holdsAddresses, lameDuck, setup: before }: Instance,
  setup: InstanceSetup,
): Effect[] {
  const obsolete = before.addresses.filter((address) => !contains(setup.addresses, address));
  if (obsolete.length === 0) return [];
  const [instance, addresses] = [setup.name, obsolete];
  return [
    ...(holdsAddresses ? [{ type: 'delete-addresses', instance, addresses } as const] : []),
    ...(lameDuck === null ? [] : [{ type: 'unsilence-addresses', instance, addresses } as const]),
  ];
}

/**
 * Whether the list contains the address. Label, scope and broadcast are ignored, because they can change without
 * removing the address.
 */
function contains(list: readonly VirtualAddress[], address: VirtualAddress): boolean {
  return list.some(
    (other) =>
      other.address === address.address &&
      other.prefixLength === address.prefixLength &&
      other.interface === address.interface,
  );
}

/** Formats alarms for conflicts on the network: other hosts that use our VIPs, and other routers that use our VRID. */
import { listFirst } from '../repeated-lines.ts';
import type { InstanceState } from './agent-state.ts';

type InstanceIdentity = Pick<InstanceState, 'name' | 'vrid' | 'interface' | 'version'> & {
  readonly vips: readonly string[];
};
type ConflictingRouter = Omit<NonNullable<InstanceState['strangers']>[number], 'addresses'> & {
  readonly addresses: readonly string[];
};

/**
 * The maximum number of addresses to list in an alarm. The limit is needed because the addresses come from an untrusted
 * packet.
 */
const MAX_LISTED_ADDRESSES = 4;

/** Formats the alarm for an unknown router that uses our VRID, or a known one whose settings differ. */
export function formatVridConflictAlarm(
  { name, vrid, interface: on, version, vips }: InstanceIdentity,
  router: ConflictingRouter,
): string {
  const { source, isKnown, addresses, priority } = router;
  const what = `${source} advertises ${listFirst(addresses, MAX_LISTED_ADDRESSES, ' ')} (version ${router.version}, priority ${priority})`;
  if (!isKnown && addresses.some((address) => vips.includes(address)))
    return `a router that is not in the topology is MASTER for VIPs of ${name} (VRID ${vrid} on ${on}): ${what}; if it is a director that was removed, run \`systemctl disable --now lvs-agent\` on it`;
  if (!isKnown) return `an unknown router uses VRID ${vrid} on ${on}, which belongs to ${name}: ${what}`;
  const ours = `this director runs ${name} as version ${version} with ${vips.slice(0, MAX_LISTED_ADDRESSES).join(' ')}`;
  return `the settings of VRID ${vrid} on ${on} differ between routers: ${what}; ${ours}`;
}

export function formatAddressConflictAlarm(
  { name, vips, probingVips = [] }: InstanceState,
  owner: NonNullable<InstanceState['owners']>[number],
): string {
  const { address, interface: on, mac } = owner;
  const others = vips.length > 1 && !probingVips.includes(address) ? ' or its other VIPs' : '';
  const who = mac ?? 'a host with an unknown MAC address';
  return `${address} on ${on} is in use by ${who}: ${name} will not take this VIP${others} until that host gives it up`;
}

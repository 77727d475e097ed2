/** Formats alarms for conflicts on the network: other hosts that use our VIPs, and other routers that use our VRID. */
import type { InstanceState } from './agent-state.ts';

type InstanceIdentity = Pick<InstanceState, 'name' | 'vrid' | 'interface' | 'version'> & {
  readonly vips: readonly string[];
};
type ConflictingRouter = Omit<NonNullable<InstanceState['strangers']>[number], 'addresses'> & {
  readonly addresses: readonly string[];
};

/** The address list comes from an untrusted packet, so its length is limited. */
const MAX_LISTED_ADDRESSES = 4;

/** Formats the alarm for an unknown router that uses our VRID, or a known one whose settings differ. */
export function formatVridConflictAlarm(
  { name, vrid, interface: on, version, vips }: InstanceIdentity,
  router: ConflictingRouter,
): string {
  const { source, isKnown, addresses, priority } = router;
  const shown = addresses.slice(0, MAX_LISTED_ADDRESSES).join(' ');
  const more = addresses.length > MAX_LISTED_ADDRESSES ? ` and ${addresses.length - MAX_LISTED_ADDRESSES} more` : '';
  const what = `${source} advertises it with ${shown}${more} (version ${router.version}, priority ${priority})`;
  if (!isKnown) return `foreign VRID ${vrid} on ${on}: ${what}; here it is ${name}`;
  const ours = `${name} here is version ${version} with ${vips.slice(0, MAX_LISTED_ADDRESSES).join(' ')}`;
  return `VRID ${vrid} on ${on} is not the same everywhere: ${what}; ${ours}`;
}

/** Formats the alarm for another host that answers for a VIP. */
function formatAddressConflictAlarm(
  { name, vips }: InstanceIdentity,
  owner: NonNullable<InstanceState['owners']>[number],
): string {
  const { address, interface: on, mac } = owner;
  const others = vips.length > 1 ? ' and its other addresses' : '';
  const who = mac ?? 'a neighbour that does not tell its MAC';
  return `${address} on ${on} is in use by ${who}: ${name} takes it${others} only when nobody answers for it any more`;
}

/** Returns all conflict alarms of an instance. */
export function formatConflictAlarms(instance: InstanceState): string[] {
  const { owners = [], strangers = [] } = instance;
  return [
    ...owners.map((owner) => formatAddressConflictAlarm(instance, owner)),
    ...strangers.map((stranger) => formatVridConflictAlarm(instance, stranger)),
  ];
}

/** Who is not of us and touches what is ours, in words: owners of our addresses, and speakers of our VRID. */
import type { InstanceState } from './agent-state.ts';

type InstanceIdentity = Pick<InstanceState, 'name' | 'vrid' | 'interface' | 'version'> & {
  readonly vips: readonly string[];
};
type ConflictingRouter = Omit<NonNullable<InstanceState['strangers']>[number], 'addresses'> & {
  readonly addresses: readonly string[];
};

/** Of a list that anybody may have sent. */
const MAX_LISTED_ADDRESSES = 4;

/** `foreign VRID 51 on eth1: 10.77.1.99 advertises it with 10.77.1.200 (version 3, priority 250); here it is public` */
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

/** Where it is looked for first, and who asks again. */
function formatAddressConflictAlarm(
  { name, vips }: InstanceIdentity,
  owner: NonNullable<InstanceState['owners']>[number],
): string {
  const { address, interface: on, mac } = owner;
  const others = vips.length > 1 ? ' and its other addresses' : '';
  const who = mac ?? 'a neighbour that does not tell its MAC';
  return `${address} on ${on} is in use by ${who}: ${name} takes it${others} only when nobody answers for it any more`;
}

/** Of an instance, one sentence each. */
export function formatConflictAlarms(instance: InstanceState): string[] {
  const { owners = [], strangers = [] } = instance;
  return [
    ...owners.map((owner) => formatAddressConflictAlarm(instance, owner)),
    ...strangers.map((stranger) => formatVridConflictAlarm(instance, stranger)),
  ];
}

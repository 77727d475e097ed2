/**
 * Decides at start-up, from the addresses in the kernel, whether the previous process was MASTER for the VIPs a moment
 * ago.
 */
import type { Address } from '../../../model/address.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { FoundAddressState } from './instance-state.ts';
import { addressLifetimeSeconds, masterDownMs } from './timer-intervals.ts';

export interface FoundAddress {
  readonly interface: string;
  readonly address: Address;
  /** The address lifetime. null means that the address is permanent, so the VRRP process did not add it. */
  readonly validSeconds: number | null;
  readonly refreshedAtMs: number;
}

/**
 * The VIPs that the previous VRRP process left in the kernel, by instance. A former MASTER keeps its VIPs on the
 * loopback for a while to serve existing connections. `silentMs` is the remaining lifetime of such VIPs.
 */
export interface InheritedAddresses {
  readonly found: Readonly<Record<string, FoundAddressState>>;
  readonly silentMs: Readonly<Record<string, number>>;
}

/** @param getAdvertisedAtMs - returns when the previous process last advertised as MASTER, if it has recorded that */
export function findInheritedAddresses(
  setups: readonly InstanceSetup[],
  kernel: readonly FoundAddress[],
  nowMs: number,
  getAdvertisedAtMs: (setup: InstanceSetup) => number | null | undefined = () => null,
): InheritedAddresses {
  const byAddress = Map.groupBy(kernel, ({ address }) => address);
  const listFound = ({ addresses }: InstanceSetup): FoundAddress[] =>
    addresses.flatMap(({ address }) => byAddress.get(address) ?? []);
  const classify = (setup: InstanceSetup): FoundAddressState => {
    const ageMs = nowMs - (getAdvertisedAtMs(setup) ?? Number.POSITIVE_INFINITY);
    const hasJustAdvertised = ageMs >= 0 && ageMs < 3 * setup.advertIntervalMs;
    if (setup.addresses.length > 0) return classifyFoundAddresses(setup, listFound(setup), nowMs, hasJustAdvertised);
    return hasJustAdvertised ? 'fresh' : 'absent';
  };
  const silent = setups.flatMap((setup) => {
    const silentMs = getLameDuckRemainingMs(setup, listFound(setup));
    return silentMs === undefined ? [] : [[setup.name, silentMs] as const];
  });
  return {
    found: Object.fromEntries(setups.map((setup) => [setup.name, classify(setup)])),
    silentMs: Object.fromEntries(silent),
  };
}

/**
 * Classifies the VIPs of an instance that are found in the kernel:
 * - `fresh`: all VIPs of {@link listProvingVips} are present, and have a lifetime that this process could have set. They
 *   were renewed or advertised less than three advertisement intervals ago, so no BACKUP can have taken over.
 * - `stale`: some VIPs are present, but are not fresh.
 * - `absent`: no VIP is present.
 */
export function classifyFoundAddresses(
  setup: InstanceSetup,
  kernel: readonly FoundAddress[],
  nowMs: number,
  hasJustAdvertised = false,
): FoundAddressState {
  const present = setup.addresses.flatMap(({ address, interface: interfaceName }) =>
    kernel.filter((foundAddress) => foundAddress.address === address && foundAddress.interface === interfaceName),
  );
  if (present.length === 0) return 'absent';
  const maxLifetimeSeconds = addressLifetimeSeconds(masterDownMs(setup.version, 1, setup.advertIntervalMs));
  const fresh = listProvingVips(setup, present).every((address) =>
    present.some(
      (foundAddress) =>
        foundAddress.address === address &&
        foundAddress.validSeconds !== null &&
        foundAddress.validSeconds <= maxLifetimeSeconds &&
        (hasJustAdvertised || nowMs - foundAddress.refreshedAtMs < 3 * setup.advertIntervalMs),
    ),
  );
  return fresh ? 'fresh' : 'stale';
}

/**
 * Returns the VIPs that a MASTER certainly has: the advertised ones, except those whose interface may be missing. If
 * there is no such VIP, any VIP that was found counts.
 */
function listProvingVips({ advertised, addresses }: InstanceSetup, present: readonly FoundAddress[]): Address[] {
  const certain = advertised.filter((address) => !addresses.some((vip) => vip.address === address && vip.noTrack));
  return certain.length > 0 ? certain : present.slice(0, 1).map(({ address }) => address);
}

/**
 * Returns the remaining lifetime of the instance's VIPs on the loopback, or undefined if there are none. The previous
 * VRRP process moved them there to serve existing connections after giving up the MASTER role (hand-over.ts).
 */
function getLameDuckRemainingMs(setup: InstanceSetup, kernel: readonly FoundAddress[]): number | undefined {
  const moved = setup.addresses
    .filter(({ interface: interfaceName }) => interfaceName !== 'lo')
    .map(({ address }) => address);
  const left = kernel
    .filter(({ interface: interfaceName, address }) => interfaceName === 'lo' && moved.includes(address))
    .flatMap(({ validSeconds }) => validSeconds ?? []);
  return left.length === 0 ? undefined : Math.max(...left) * 1000;
}

/** What a process that starts finds of its addresses in the kernel: did its predecessor hold them a moment ago? */
import type { Address } from '../../../model/address.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { FoundAddressState } from './instance-state.ts';
import { addressLifetimeSeconds, masterDownMs } from './timer-intervals.ts';

export interface FoundAddress {
  readonly interface: string;
  readonly address: Address;
  /** null: for ever, so not put there by us. */
  readonly validSeconds: number | null;
  readonly refreshedAtMs: number;
}

/** What the kernel has of a process before this one, by instance; `silentMs` where it was a lame duck only. */
export interface InheritedAddresses {
  readonly found: Readonly<Record<string, FoundAddressState>>;
  readonly silentMs: Readonly<Record<string, number>>;
}

export function findInheritedAddresses(
  setups: readonly InstanceSetup[],
  kernel: readonly FoundAddress[],
  nowMs: number,
): InheritedAddresses {
  const silent = setups.flatMap((setup) => {
    const silentMs = getLameDuckRemainingMs(setup, kernel);
    return silentMs === undefined ? [] : [[setup.name, silentMs] as const];
  });
  return {
    found: Object.fromEntries(setups.map((setup) => [setup.name, classifyFoundAddresses(setup, kernel, nowMs)])),
    silentMs: Object.fromEntries(silent),
  };
}

/**
 * `fresh`: all that are advertised are there with a lifetime like ours, renewed less than three advertisement intervals ago
 * (nobody can have taken over meanwhile: a successor waits longer). `stale`: some are there. `absent`: none.
 */
export function classifyFoundAddresses(
  setup: InstanceSetup,
  kernel: readonly FoundAddress[],
  nowMs: number,
): FoundAddressState {
  const present = setup.addresses.flatMap(({ address, interface: interfaceName }) =>
    kernel.filter((foundAddress) => foundAddress.address === address && foundAddress.interface === interfaceName),
  );
  if (present.length === 0) return 'absent';
  const maxLifetimeSeconds = addressLifetimeSeconds(masterDownMs(setup.version, 1, setup.advertIntervalMs));
  const fresh = setup.advertised.every((address) =>
    present.some(
      (foundAddress) =>
        foundAddress.address === address &&
        foundAddress.validSeconds !== null &&
        foundAddress.validSeconds <= maxLifetimeSeconds &&
        nowMs - foundAddress.refreshedAtMs < 3 * setup.advertIntervalMs,
    ),
  );
  return fresh ? 'fresh' : 'stale';
}

/** For how long yet a predecessor left its addresses on the loopback as a lame duck (hand-over.ts); undefined: it did not. */
function getLameDuckRemainingMs(setup: InstanceSetup, kernel: readonly FoundAddress[]): number | undefined {
  const moved = setup.addresses
    .filter(({ interface: interfaceName }) => interfaceName !== 'lo')
    .map(({ address }) => address);
  const left = kernel
    .filter(({ interface: interfaceName, address }) => interfaceName === 'lo' && moved.includes(address))
    .flatMap(({ validSeconds }) => validSeconds ?? []);
  return left.length === 0 ? undefined : Math.max(...left) * 1000;
}

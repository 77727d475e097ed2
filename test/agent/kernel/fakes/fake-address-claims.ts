/** A fake {@link ClaimListener}. Tests inject address claims with `emit`. */

import type { AddressClaim, ClaimListener } from '../../../../src/agent/kernel/arp-ndp-listener.ts';
import type { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';
import type { Family } from '../../../../src/model/address.ts';

export class FakeClaims implements ClaimListener {
  readonly #open = new Map<string, (claim: AddressClaim) => void>();
  /** If set, `listen` fails with this error. */
  problem: KernelError | undefined;

  listen(interfaceName: string, family: Family, onClaim: (claim: AddressClaim) => void): (() => void) | KernelError {
    if (this.problem !== undefined) return this.problem;
    const key = `${interfaceName} ${family}`;
    this.#open.set(key, onClaim);
    return () => this.#open.delete(key);
  }

  /** The active listeners, each as `interface family`. */
  get listening(): readonly string[] {
    return [...this.#open.keys()].sort();
  }

  emit(claim: AddressClaim): void {
    const family = claim.address.includes(':') ? 6 : 4;
    this.#open.get(`${claim.interface} ${family}`)?.(claim);
  }
}

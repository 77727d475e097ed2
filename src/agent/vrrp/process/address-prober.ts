/** Asks neighbours who has an address, and listens to them only as long as somebody is to answer. */

import { type Address, type Family, getFamily } from '../../../model/address.ts';
import type { AddressClaim, ClaimListener } from '../../kernel/address-claims.ts';
import type { Addresses } from '../../kernel/addresses.ts';
import type { FrameSender } from '../../kernel/frame-sender.ts';
import { KernelError } from '../../kernel/kernel-error.ts';
import { encodeArpProbe } from '../../wire/arp.ts';
import { encodeDadSolicitation } from '../../wire/ndp.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

export interface AddressProberOptions {
  readonly frames: FrameSender;
  readonly listener: ClaimListener;
  readonly addresses: Pick<Addresses, 'links'>;
  readonly log: Log;
  /** Never of an interface of our own. */
  readonly onClaim: (claim: AddressClaim) => void;
}

interface ProbedLink {
  readonly interface: string;
  readonly family: Family;
}

export class AddressProber {
  readonly #options: AddressProberOptions;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  /** What stops listening, by interface and family. */
  readonly #listening = new Map<string, () => void>();

  constructor(options: AddressProberOptions) {
    this.#options = options;
    this.#logChange = createChangeLogger(options.log);
  }

  /** @param addresses - of one family. An interface without neighbours (the loopback, a tunnel) is not asked. */
  probe(interfaceName: string, addresses: readonly Address[]): void {
    const { frames } = this.#options;
    const mac = frames.getMac(interfaceName);
    const [first] = addresses;
    if (mac === undefined || first === undefined) return;
    this.#listen({ interface: interfaceName, family: getFamily(first) });
    for (const address of addresses) {
      const frame = getFamily(address) === 4 ? encodeArpProbe(mac, address) : encodeDadSolicitation(mac, address);
      this.#logChange(`probes on ${interfaceName}`, 'warning', frames.sendFrame(interfaceName, frame)?.message);
    }
  }

  /** Stops listening where nobody is asked any more. */
  retainListeners(links: readonly ProbedLink[]): void {
    const wanted = new Set(links.map(toLinkKey));
    for (const [key, stop] of this.#listening) {
      if (wanted.has(key)) continue;
      stop();
      this.#listening.delete(key);
    }
  }

  #listen(link: ProbedLink): void {
    if (this.#listening.has(toLinkKey(link))) return;
    const { listener, onClaim } = this.#options;
    const handleClaim = (claim: AddressClaim): void => {
      if (!this.#isOwn(claim)) onClaim(claim);
    };
    const stop = listener.listen(link.interface, link.family, handleClaim);
    const problem = stop instanceof KernelError ? stop : undefined;
    this.#logChange(`hearing of neighbours on ${link.interface}`, 'warning', problem?.message);
    if (!(stop instanceof KernelError)) this.#listening.set(toLinkKey(link), stop);
  }

  /** A second interface in the same network answers for what we have, and a loop brings back what we said. */
  #isOwn({ mac }: AddressClaim): boolean {
    return this.#options.addresses.links().some((link) => link.mac === mac);
  }
}

function toLinkKey({ interface: interfaceName, family }: ProbedLink): string {
  return `${interfaceName} ${family}`;
}

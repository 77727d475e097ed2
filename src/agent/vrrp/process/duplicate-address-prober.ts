/**
 * Checks whether another host already uses a VIP, by sending ARP requests or neighbour solicitations for it. Listens
 * for replies only while such a check is running.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import type { AddressClaim, ClaimListener } from '../../kernel/arp-ndp-listener.ts';
import type { FrameSender } from '../../kernel/frame-sender.ts';
import { KernelError } from '../../kernel/kernel-error.ts';
import { encodeArpProbe } from '../../wire/arp.ts';
import { encodeDadSolicitation } from '../../wire/ndp.ts';
import type { ProbedLink } from '../protocol/address-conflicts.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

export interface AddressProberOptions {
  readonly frames: FrameSender;
  readonly listener: ClaimListener;
  /**
   * A reply can come from this host in two ways: a second interface on the same network answers for this host's
   * addresses, or a network loop returns this host's own frames.
   */
  readonly isOwnMac: (mac: string | null) => boolean;
  readonly log: Log;
  /**
   * Called when another host replies that it has an address. It is not called for replies from this host's own
   * interfaces.
   */
  readonly onClaim: (claim: AddressClaim) => void;
}

export class AddressProber {
  readonly #options: AddressProberOptions;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  /** Functions that stop listening for ARP or neighbour discovery replies, keyed by interface and address family. */
  readonly #listening = new Map<string, () => void>();

  constructor(options: AddressProberOptions) {
    this.#options = options;
    this.#logChange = createChangeLogger(options.log);
  }

  /**
   * Asks the network whether another host already uses these addresses, with one ARP or neighbour discovery probe each.
   * Does nothing on an interface without a MAC, such as the loopback or a tunnel.
   */
  probe(interfaceName: string, addresses: readonly Address[]): void {
    const { frames } = this.#options;
    const mac = frames.getMac(interfaceName);
    if (mac === undefined) return;
    for (const family of new Set(addresses.map(getFamily))) this.#listen({ interface: interfaceName, family });
    for (const address of addresses) {
      const frame = getFamily(address) === 4 ? encodeArpProbe(mac, address) : encodeDadSolicitation(mac, address);
      this.#logChange(
        `sending address probes on ${interfaceName}`,
        'warning',
        frames.sendFrame(interfaceName, frame)?.message,
      );
    }
  }

  /** Stops listening on every link on which no instance waits for replies. */
  retainListeners(linksByInstance: ReadonlyMap<string, readonly ProbedLink[]>): void {
    for (const [key, stop] of this.#listening) {
      if (linksByInstance.values().some((links) => links.some((link) => toLinkKey(link) === key))) continue;
      stop();
      this.#listening.delete(key);
    }
  }

  #listen(link: ProbedLink): void {
    if (this.#listening.has(toLinkKey(link))) return;
    const { listener, isOwnMac, onClaim } = this.#options;
    const handleClaim = (claim: AddressClaim): void => {
      if (!isOwnMac(claim.mac)) onClaim(claim);
    };
    const stop = listener.listen(link.interface, link.family, handleClaim);
    const problem = stop instanceof KernelError ? stop : undefined;
    this.#logChange(`listening for probe replies on ${link.interface}`, 'warning', problem?.message);
    if (!(stop instanceof KernelError)) this.#listening.set(toLinkKey(link), stop);
  }
}

function toLinkKey({ interface: interfaceName, family }: ProbedLink): string {
  return `${interfaceName} ${family}`;
}

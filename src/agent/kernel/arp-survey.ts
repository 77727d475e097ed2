/** Lists every host that answers ARP for an address. The kernel's neighbour table keeps only one of them. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Address } from '../../model/address.ts';
import { encodeArpProbe } from '../wire/arp.ts';
import type { AddressClaim } from './arp-ndp-listener.ts';
import { KernelError } from './kernel-error.ts';
import { openFrameSender } from './packet-frame-sender.ts';
import { openClaimListener } from './raw-arp-ndp-listener.ts';
import type { Rawio } from './rawio.ts';

type ArpAnswer = { readonly address: Address; readonly mac: string };

/**
 * Sends ARP probes, which redirect no client. An interface without a MAC address has no ARP, and is skipped.
 * @throws KernelError
 */
export type SurveyArp = (questions: readonly Omit<AddressClaim, 'mac'>[]) => Promise<ArpAnswer[]>;

/** The second round makes up for a lost frame. */
const ROUNDS = 2;
const ROUND_MS = 250;

export function createArpSurvey(rawio: Rawio): SurveyArp {
  return async (questions) => {
    using sockets = new DisposableStack();
    const frames = sockets.adopt(openFrameSender(rawio), (own) => own.close());
    const answers = new Map<string, ArpAnswer>();
    const links = [...Map.groupBy(questions, (question) => question.interface)].map(([device, own]) => {
      const addresses = new Set(own.map(({ address }) => address));
      const stop = openClaimListener(rawio).listen(device, 4, ({ address, mac }) => {
        if (mac !== null && addresses.has(address)) answers.set(`${address} ${mac}`, { address, mac });
      });
      if (stop instanceof KernelError) throw stop;
      sockets.defer(stop);
      const mac = frames.getMac(device);
      return { device, probes: mac === undefined ? [] : [...addresses].map((address) => encodeArpProbe(mac, address)) };
    });
    for (let round = 0; round < ROUNDS; round++) {
      for (const { device, probes } of links)
        for (const probe of probes) {
          const error = frames.sendFrame(device, probe);
          if (error !== undefined) throw error;
        }
      await pause(ROUND_MS);
    }
    return [...answers.values()];
  };
}

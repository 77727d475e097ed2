/** The request and the reply of `POST /v1/arp`, which lists the hosts that answer ARP for the VIPs. */
import * as z from 'zod/mini';
import { type Address, getFamily, parseAddress } from '../address.ts';

export interface ArpQuestion {
  readonly interface: string;
  readonly address: Address;
}

export interface ArpAnswer {
  readonly address: Address;
  readonly mac: string;
}

/** This many questions fit into one request, and their answers into the socket's buffer. */
export const MAX_ARP_QUESTIONS = 1_000;

const ipv4Schema = z.custom<Address>((value) => {
  const address = typeof value === 'string' ? parseAddress(value) : undefined;
  return address !== undefined && address === value && getFamily(address) === 4;
}, 'must be an IPv4 address');

export const arpRequestSchema = z.object({
  vips: z.array(z.object({ interface: z.string(), address: ipv4Schema })).check(z.maxLength(MAX_ARP_QUESTIONS)),
});
export const arpReplySchema = z.object({ answers: z.array(z.object({ address: ipv4Schema, mac: z.string() })) });

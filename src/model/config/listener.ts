/** The address, port and protocol on which a virtual service accepts clients. */
import * as z from 'zod/mini';
import { addressSchema, type Infer, portSchema } from './field-schemas.ts';

const protocolSchema = z.literal(['tcp', 'udp', 'sctp']);
export type Protocol = Infer<typeof protocolSchema>;

export const listenerSchema = z.object({
  address: addressSchema,
  /** 0: any port (persistent services only). */
  port: portSchema,
  protocol: protocolSchema,
});
export type Listener = Infer<typeof listenerSchema>;

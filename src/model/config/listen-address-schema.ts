/** The address, port and protocol on which a virtual service accepts clients. */
import * as z from 'zod/mini';
import { addressSchema, type Infer, portSchema } from './field-schemas.ts';

const protocolSchema = z.literal(['tcp', 'udp', 'sctp']);
export type Protocol = Infer<typeof protocolSchema>;

export const listenerSchema = z.object({
  address: addressSchema,
  /** The port on which the service listens. 0 means any port, and is allowed only for persistent services. */
  port: portSchema,
  /** If present, the listener accepts the range from `port` to this port. Only a service with a mark can have one. */
  lastPort: z.optional(portSchema),
  protocol: protocolSchema,
});
export type Listener = Infer<typeof listenerSchema>;

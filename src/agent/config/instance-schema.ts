/**
 * Schema of the VRRP instance fields that the VRRP process reads. Without validation, an instance with no version would
 * stop advertising and its peer would take over.
 */
import { type Address, parseAddress } from '../../model/address.ts';
import { decimal, flag, integer, list, matching, nullable, object, oneOf, text } from '../runtime/validator.ts';
import { hmacSchema } from './hmac-schema.ts';

const name = matching((value) => value !== '' && value.length <= 255, 'a name');
const address = matching<Address>((value) => parseAddress(value) === value, 'an IP address in canonical form');
/** At most one year, as in config-schema.ts. */
const duration = decimal(0, 31_622_400_000);
const count = integer(0, 1_000);

export const vipSchema = object({
  address,
  prefixLength: integer(0, 128),
  interface: nullable(name),
  label: nullable(name),
  scope: oneOf('global', 'link', 'host'),
  broadcast: nullable(address),
});

const trackerWeight = integer(-254, 254);
const absolutePath = matching((value) => value.startsWith('/') && !value.includes('\0'), 'an absolute path');
const tracked = object({ name, weight: trackerWeight });

/** Commands are not restricted here. The permissions of `user` limit what they can do. */
const notify = object({
  master: nullable(list(text, 1)),
  backup: nullable(list(text, 1)),
  fault: nullable(list(text, 1)),
  stop: nullable(list(text, 1)),
  any: nullable(list(text, 1)),
  user: name,
});

export const instanceSchema = object({
  name,
  vrid: integer(1, 255),
  version: oneOf(2, 3),
  family: oneOf(4, 6),
  vips: list(vipSchema),
  extraVips: list(vipSchema),
  /** The VRRP routers of the instance, one per director. */
  speakers: list(object({ director: name, interface: name, source: nullable(address), priority: integer(1, 255) })),
  foreignPeers: list(address),
  transport: oneOf('unicast', 'multicast'),
  multicastGroup: address,
  /** VRRPv2 encodes the interval as seconds in 8 bits, VRRPv3 as centiseconds in 12 bits. */
  advertIntervalMs: decimal(10, 255_000),
  checksum: oneOf('pseudo-header', 'plain'),
  authentication: nullable(object({ pass: object({ value: text }) })),
  hmac: hmacSchema,
  preempt: flag,
  preemptDelayMs: duration,
  virtualMac: object({ enabled: flag, transmitFrom: oneOf('virtual', 'base') }),
  garp: object({
    count,
    againAfterMs: duration,
    again: count,
    refreshMs: duration,
    refreshCount: count,
    lowerPriority: object({ count, afterMs: duration }),
    intervalMs: duration,
  }),
  track: object({
    interfaces: list(tracked),
    scripts: list(tracked),
    services: list(tracked),
    files: list(object({ path: absolutePath, weight: trackerWeight })),
  }),
  startAfter: object({ linkUpMs: duration, verdicts: flag }),
  notify,
  alert: flag,
});

export const syncGroupSchema = object({ name, members: list(name), notify, alert: flag });

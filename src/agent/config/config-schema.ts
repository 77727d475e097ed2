/**
 * Schema of the configuration that lvsctl sends and the agent stores in config.json. lvsctl has already validated the
 * topology. This schema only protects the agent from a corrupt or malicious document.
 */

import { type Address, parseAddress } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import { getInPathProtocol } from '../../model/config/in-path-probes.ts';
import type { CheckConfig } from '../../model/config/virtual-service.ts';
import { weight } from '../overrides/override-schema.ts';
import {
  both,
  decimal,
  flag,
  integer,
  list,
  matching,
  nullable,
  object,
  oneOf,
  optional,
  record,
  type Schema,
  text,
  variant,
} from '../runtime/validator.ts';
import { encodeQuery, RECORD_TYPES, type RecordType } from '../wire/dns.ts';
import { alertsSchema } from './alerts-schema.ts';
import { instanceSchema, syncGroupSchema, vipSchema } from './instance-schema.ts';

/** The body of `PUT /v1/config` and the content of config.json. */
export interface StoredConfig {
  readonly generation: number;
  readonly hash: string;
  /** This director's name in `config.directors`. */
  readonly self: string;
  readonly config: Config;
}

const name = matching((value) => value !== '' && value.length <= 255, 'a name');
const address = matching<Address>((value) => parseAddress(value) === value, 'an IP address in canonical form');
/** At most one year. A longer duration is a mistake, and timers have only 53 bits. */
const duration = decimal(0, 31_622_400_000);
const port = integer(0, 65_535);
const argv = list(text, 1);
const mark = integer(1, 0xffff_ffff);
const regex = matching(isRegex, 'a regular expression');
const hex = matching((value) => /^(?:[0-9a-f]{2}){1,4000}$/i.test(value), 'bytes in hexadecimal digits');
const protocol = oneOf('tcp', 'udp', 'sctp');
const mode = oneOf('dr', 'nat', 'tun');

function isRegex(source: string): boolean {
  try {
    new RegExp(source, 'u');
    return true;
  } catch {
    return false;
  }
}

function isDomainName(value: string): boolean {
  try {
    return encodeQuery(0, { name: value, type: 'A' }).length > 0;
  } catch {
    return false;
  }
}

const expectation = {
  path: text,
  host: nullable(text),
  method: text,
  headers: record(text),
  status: list((value, path) => list(integer(100, 599), 2)(value, path)),
  md5: nullable(text),
  sha256: nullable(text),
  body: nullable(regex),
};

const kind = variant({
  tcp: object({}),
  ping: object({}),
  http: object(expectation),
  https: object({ ...expectation, sni: nullable(text), verify: flag, expiresWithinMs: nullable(duration) }),
  smtp: object({ helo: nullable(text) }),
  dns: object({
    name: matching((value) => isDomainName(value), 'a domain name'),
    type: oneOf(...(Object.keys(RECORD_TYPES) as RecordType[])),
    expect: nullable(text),
  }),
  udp: object({ sendHex: hex, expectHex: nullable(hex) }),
  script: object({ run: argv, setsWeight: flag, user: name }),
  file: object({ path: text }),
});

const check: Schema<CheckConfig> = ((value: unknown, path: string) => {
  const problem = both(
    kind,
    object({
      timing: object({
        intervalMs: decimal(10, 31_622_400_000),
        timeoutMs: decimal(1, 31_622_400_000),
        retries: integer(0, 1_000),
        retryDelayMs: duration,
        rise: integer(0, 1_000),
        warmupMs: duration,
      }),
      target: object({
        address: nullable(address),
        port: nullable(port),
        from: nullable(object({ address: nullable(address), port })),
        mark: nullable(mark),
        via: oneOf('rip', 'vip'),
      }),
    }),
  )(value, path);
  if (problem !== undefined) return problem;
  const { kind: checkKind, target } = value as CheckConfig;
  if (target.via === 'rip' || getInPathProtocol(checkKind) !== null) return undefined;
  return `${path}: a ${checkKind} check does not support \`via: vip\``;
}) as Schema<CheckConfig>;

const destination = object({
  name,
  address,
  port: nullable(port),
  weight,
  upperThreshold: integer(0, 0xffff_ffff),
  lowerThreshold: integer(0, 0xffff_ffff),
  checks: list(check),
});

const sorry = variant({
  local: object({}),
  host: object({ address, port: nullable(port), mode, quiesce: flag, checks: list(check) }),
});

const service = object({
  name,
  listen: list(object({ address, port, protocol }), 1),
  mark: nullable(mark),
  mode,
  tunnel: object({ type: oneOf('ipip', 'gue', 'gre'), port, checksum: flag }),
  scheduler: matching((value) => /^[a-z]{1,15}$/.test(value), 'a scheduler name'),
  schedulerPort: flag,
  schedulerFallback: flag,
  onePacket: flag,
  persistence: nullable(object({ timeoutMs: decimal(1, 31_622_400_000), netmask: integer(0, 128) })),
  realservers: list(destination),
  quorum: object({
    weight: integer(1, 1_000_000),
    hysteresis: optional(integer(0, 1_000_000)),
    up: optional(nullable(argv)),
    down: optional(nullable(argv)),
    onStop: optional(oneOf('down', 'none')),
  }),
  slowStartMs: optional(duration),
  failOpenShare: optional(decimal(0, 100)),
  sorry: optional(nullable(sorry)),
  notify: optional(object({ up: nullable(argv), down: nullable(argv), user: name })),
  onlyWhenMaster: optional(flag),
  start: oneOf('up', 'down'),
  onFail: object({ action: oneOf('quiesce', 'remove'), afterMs: duration }),
  drain: object({ timeoutMs: duration, persistent: oneOf('move', 'wait') }),
});

const script = object({
  name,
  run: argv,
  intervalMs: decimal(10, 31_622_400_000),
  timeoutMs: decimal(1, 31_622_400_000),
  rise: integer(1, 1_000),
  fall: integer(1, 1_000),
  user: name,
  start: oneOf('up', 'down', 'unknown'),
  reverse: flag,
});

/** Validates only the fields that the supervisor and the VRRP process read. */
const config = object({
  cluster: text,
  directors: list(object({ name, dips: list(object({ interface: name, address })), vips: list(vipSchema) })),
  scripts: list(script),
  instances: list(instanceSchema),
  syncGroups: list(syncGroupSchema),
  sync: object({
    enabled: flag,
    interface: nullable(name),
    id: integer(0, 255),
    maxlen: integer(0, 65_535),
    port,
    ttl: integer(0, 255),
    group: address,
  }),
  ipvs: object({
    timeoutsMs: object({ tcp: nullable(duration), tcpFin: nullable(duration), udp: nullable(duration) }),
    onStart: oneOf('adopt', 'flush'),
    onStop: oneOf('keep', 'flush'),
    probeMarks: object({ base: integer(0, 0xffff_ffff), prefixLength: integer(0, 32) }),
  }),
  services: list(service),
  alerts: alertsSchema,
  metrics: optional(object({ port: nullable(port), interface: nullable(name), textfile: nullable(text) })),
}) as Schema<Config>;

const stored = object({
  generation: integer(0, Number.MAX_SAFE_INTEGER),
  hash: matching((value) => /^[\w:-]{1,128}$/.test(value), 'a hash'),
  self: name,
  config,
});

export const storedConfigSchema: Schema<StoredConfig> = (value, path) => {
  const problem = stored(value, path);
  if (problem !== undefined) return problem;
  const { self, config: parsedConfig } = value as StoredConfig;
  const isKnown = parsedConfig.directors.some((director) => director.name === self);
  return isKnown ? undefined : `${path}.self: ${self} is not a director in this configuration`;
};

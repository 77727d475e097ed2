/** Schema of the timing and target options that all health checks share. */

import * as z from 'zod/mini';
import {
  addressSchema,
  countSchema,
  durationSchema,
  type Infer,
  intervalSchema,
  portSchema,
  timeoutSchema,
} from '../field-schemas.ts';
import { type Parsed, withSchema } from '../parser/combinators.ts';
import { defaulted, type Key, optional } from '../parser/keys.ts';
import { address, port } from '../parser/network-values.ts';
import { asStored, derivePlainKeys, record, type Stored, withLogic } from '../parser/record.ts';
import { duration, flag, integer, oneOf } from '../parser/scalars.ts';

const interval = duration({ min: '100ms', max: '1d' });
const pause = duration({ min: '0s', max: '1d' });

const timing = record('default timing for health checks', {
  interval: defaulted(
    interval,
    '5s',
    'The time between two runs of a health check on a realserver. Each run is called a probe.',
    'The default interval is short enough to take a failed realserver out of service within 13s. It is also long enough that thousands of checks cause little load.',
    '10s',
  ).storedAs('intervalMs', { schema: intervalSchema }),
  timeout: defaulted(
    interval,
    '2s',
    'The time limit for one probe (one run of a health check). A probe that takes longer counts as failed.',
    'The default is 2s, because a realserver that needs longer to answer a health check is also too slow for its users.',
    '1s',
  ).storedAs('timeoutMs', { schema: timeoutSchema }),
  retries: defaulted(
    withSchema(integer(0, 100), countSchema),
    '2',
    'How many times a failed health check probe is retried before the realserver is marked down.',
    'By default a failed probe is retried, because a single lost packet should not count as an outage.',
    '1',
  ).storedAs('retries'),
  retry_delay: defaulted(
    pause,
    '1s',
    'The time between retries of a failed health check probe.',
    'The default delay between retries gives a restarting application time to come back.',
    '2s',
  ).storedAs('retryDelayMs'),
  rise: defaulted(
    withSchema(integer(1, 100), countSchema),
    '2',
    'How many health check probes in a row must succeed before a failed realserver is marked up again.',
    'By default one successful probe is not enough, because an application that is starting may respond once and then fail again.',
    '3',
  ).storedAs('rise'),
  flap_damping: defaulted(
    flag,
    'true',
    'Whether a realserver that fails again soon after it came up needs more than `rise` successful probes.',
    'Flap damping is on by default, because a realserver that keeps failing under load causes errors each time it returns.',
    'false',
  ).storedIfSet('flapDamping'),
  suspect: defaulted(
    flag,
    'false',
    'Whether a realserver gets no new connections after one probe that has failed or is far later than usual, while the retries decide. One successful probe ends that. A suspect is not down: it keeps its connections, counts for the quorum, and causes no alert or command. At most half of the serving realservers are suspect. The key has no effect in services with `persistence`, or with the scheduler sh, mh, dh, lblc, lblcr, fo or ovf.',
    'It is off by default, so that existing topologies keep their behaviour. `lvsctl init` turns it on, with `interval: 1s`.',
    'true',
  ).storedIfSet('suspect'),
  warmup: optional(
    pause,
    'the value of `interval`',
    'The maximum delay before the first run of a health check. The agent chooses a random delay up to this value. `lvsctl apply` skips the delay, because it waits for the first results.',
    '5s',
    'A random delay of up to one interval spreads the health check probes over time, so that thousands of them are not sent at once.',
  ),
});

/** Schema of `check_defaults`. */
export const checkDefaults = withLogic(timing, { warmupMs: durationSchema }, (raw) => ({
  warmupMs: raw.warmup ?? raw.interval,
}));
/** When probes run, and how many probes are needed to mark a realserver up or down. */
export type CheckTiming = Stored<typeof checkDefaults.shape>;

type TimingKeys = { readonly [Name in keyof Timing]: Key<Timing[Name] | undefined> };
type Timing = Parsed<typeof checkDefaults>;

/** A check can override each key of `check_defaults`. */
export const timingKeys = Object.fromEntries(
  Object.entries(checkDefaults.keys).map(([name, { parser, meaning, example }]) => [
    name,
    optional<unknown>(parser, 'the value in `check_defaults`', meaning, example),
  ]),
) as TimingKeys;

const probePort = optional(
  port,
  'the port on which the realserver receives the traffic of this service',
  'The port to which the health check connects.',
  '8080',
);

export const from = record('{ address, port }', {
  address: optional(
    address,
    'chosen by the kernel',
    "The source address of the health check's packets.",
    '192.0.2.11',
  ).storedAs('address'),
  port: defaulted(
    integer(0, 65535),
    '0',
    "The source port of the health check's packets. If this key is 0, the kernel chooses a port.",
    'By default the kernel chooses the source port, because a fixed port allows only one probe to run at a time.',
    '0',
  ).storedAs('port'),
});

export const connect = record('{ address, port }', {
  address: optional(
    address,
    "the realserver's address",
    'The address to which the health check connects.',
    '192.0.2.21',
  ),
  port: probePort,
});

const targetKeys = {
  port: probePort,
  connect: optional(
    connect,
    "the realserver's address and port",
    'The address and port to which the health check connects, if they differ from those of the realserver.',
    '{ address: 192.0.2.21, port: 2525 }',
  ),
  from: optional(
    asStored(from),
    'chosen by the kernel',
    "The source address and port of the health check's packets.",
    '{ address: 192.0.2.11, port: 0 }',
  ).storedAs('from'),
  mark: optional(
    integer(1, 0xffffffff),
    'none',
    "The firewall mark to set on the health check's packets, for policy routing. The mark must be outside `ipvs.probe_marks` and must not be the mark of a service. Otherwise IPVS would treat the packets as client traffic.",
    '77',
  ).storedAs('mark'),
  via: defaulted(
    oneOf('rip', 'vip'),
    'rip',
    "How the health check reaches the realserver. With `via: rip`, the check connects directly to the realserver's own address. With `via: vip`, the check takes the same path as a client: it connects to each VIP and port of the service, and IPVS on this director forwards the connection to the realserver. If `port` is set, only the VIPs with that port are checked. `via: vip` detects a VIP that is missing on the realserver, an application that does not listen on the VIP, and a broken tunnel. It works on both MASTER and BACKUP, for tcp, http, https, smtp, dns and udp checks. The agent chooses the destination address, the source and the firewall mark of such a check. With DR and TUN, lvsctl enables the accept_local sysctl on the interface that receives the replies.",
    'The default is `via: rip`, because it needs no special setup. `via: vip` needs firewall marks, and the director must accept packets that have a local source address. Use `via: vip` to detect faults that only clients would see.',
    'vip',
  ).storedAs('via'),
};

const roleKeys = {
  role: defaulted(
    flag,
    'false',
    'Whether the check asks for a role, such as that of a database primary. A realserver that fails a role check, or does not answer it, gets no traffic in this service. That is no fault: it raises no alarm, runs no notify command, and does not count for flap damping or fail-open. Add an ordinary check too, so that a dead replica is noticed.',
    'By default a failed check is a fault, because every realserver of a pool is normally meant to serve.',
    'true',
  ).storedIfSet('role'),
};

/** The keys that every kind of check accepts. They are not among the options of its kind. */
export const sharedCheckKeys = { ...timingKeys, ...targetKeys, ...roleKeys };

export const purpose = derivePlainKeys(roleKeys);

export const target = derivePlainKeys(targetKeys);
export const targetSchema = z.object({
  address: z.nullable(addressSchema),
  port: z.nullable(portSchema),
  ...target.shape,
});
/** Where a check connects to, and from which source. A null `address` or `port` means that of the realserver. */
export type CheckTarget = Infer<typeof targetSchema>;

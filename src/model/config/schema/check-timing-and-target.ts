/** Schema of the timing and target options that all health checks share. */

import { defaulted, optional, record } from '../parser/combinators.ts';
import { address, port } from '../parser/network-values.ts';
import { duration, integer, oneOf } from '../parser/scalars.ts';

const interval = duration({ min: '100ms', max: '1d' });
const pause = duration({ min: '0s', max: '1d' });

const descriptions = {
  interval: 'The time between two health check probes of a realserver.',
  timeout: 'The time limit for one probe. A probe that takes longer counts as failed.',
  retries: 'How many times a failed probe is retried before the realserver is marked down.',
  retry_delay: 'The time between retries of a failed probe.',
  rise: 'How many probes in a row must succeed before a failed realserver is marked up again.',
  warmup: 'The maximum delay before the first probe. The actual delay is random.',
};

/** Schema of `check_defaults`. */
export const checkDefaults = record('default timing for health checks', {
  interval: defaulted(
    interval,
    '5s',
    descriptions.interval,
    'With the default timing, a failed realserver is taken out of service within 13s. At this interval, even thousands of probes cause little load.',
    '10s',
  ),
  timeout: defaulted(
    interval,
    '2s',
    descriptions.timeout,
    'A realserver that needs more than 2s to respond is too slow for its users too.',
    '1s',
  ),
  retries: defaulted(
    integer(0, 100),
    '2',
    descriptions.retries,
    'A single lost packet should not count as an outage.',
    '1',
  ),
  retry_delay: defaulted(
    pause,
    '1s',
    descriptions.retry_delay,
    'The delay gives a restarting application time to come back.',
    '2s',
  ),
  rise: defaulted(
    integer(1, 100),
    '2',
    descriptions.rise,
    'An application that is starting may respond once and then fail again.',
    '3',
  ),
  warmup: optional(
    pause,
    'the value of `interval`',
    descriptions.warmup,
    '5s',
    'The random delay spreads the probes over time, so that thousands of them are not sent at once.',
  ),
});

const fromDefaults = 'the value in `check_defaults`';

const timing = {
  interval: optional(interval, fromDefaults, descriptions.interval, '10s'),
  timeout: optional(interval, fromDefaults, descriptions.timeout, '2s'),
  retries: optional(integer(0, 100), fromDefaults, descriptions.retries, '1'),
  retry_delay: optional(pause, fromDefaults, descriptions.retry_delay, '2s'),
  rise: optional(integer(1, 100), fromDefaults, descriptions.rise, '3'),
  warmup: optional(pause, fromDefaults, descriptions.warmup, '5s'),
};

const probePort = optional(port, "the realserver's port in the service", 'The port to probe.', '8080');

const from = record('{ address, port }', {
  address: optional(address, 'chosen by the kernel', 'The source address of the probe.', '192.0.2.11'),
  port: defaulted(
    integer(0, 65535),
    '0',
    'The source port of the probe. 0 lets the kernel choose one.',
    'With a fixed source port, only one probe can run at a time.',
    '0',
  ),
});

const target = {
  port: probePort,
  connect: optional(
    record('{ address, port }', {
      address: optional(address, "the realserver's address", 'The address to probe.', '192.0.2.21'),
      port: probePort,
    }),
    "the realserver's address and port",
    'The address and port to probe instead of those of the realserver.',
    '{ address: 192.0.2.21, port: 2525 }',
  ),
  from: optional(
    from,
    'chosen by the kernel',
    'The source address and port of the probe.',
    '{ address: 192.0.2.11, port: 0 }',
  ),
  mark: optional(
    integer(1, 0xffffffff),
    'none',
    'The firewall mark to set on probe packets, for policy routing. It must not be in `ipvs.probe_marks` or be the mark of a service, because IPVS would then treat the probe as client traffic.',
    '77',
  ),
  via: defaulted(
    oneOf('rip', 'vip'),
    'rip',
    "The path that the probe takes. `rip` probes the realserver's own address. `vip` takes the same path as a client: the probe connects to each listener of the service, and IPVS on this director forwards the probe to the realserver. If `port` is set, only the listeners on that port are probed. This works on both MASTER and BACKUP. It detects a VIP that is missing on the realserver, an application that does not listen on the VIP, and a broken tunnel. `vip` works for tcp, http, https, smtp, dns and udp checks. The agent chooses the destination address, the source and the firewall mark. With DR and TUN, lvsctl enables the accept_local sysctl on the interface that receives the replies.",
    '`rip` needs no firewall marks, and the director does not have to accept packets that have a local source address. Use `vip` to detect faults that only clients would see.',
    'vip',
  ),
};

/** The keys that every kind of check accepts. */
export const commonCheckFields = { ...timing, ...target };

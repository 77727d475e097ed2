/** Schema of the timing and target options that all health checks share. */

import { defaulted, optional, record } from '../parser/combinators.ts';
import { address, port } from '../parser/network-values.ts';
import { duration, flag, integer, oneOf } from '../parser/scalars.ts';

const interval = duration({ min: '100ms', max: '1d' });
const pause = duration({ min: '0s', max: '1d' });

const descriptions = {
  interval: 'The time between two runs of a health check on a realserver. Each run is called a probe.',
  timeout: 'The time limit for one probe (one run of a health check). A probe that takes longer counts as failed.',
  retries: 'How many times a failed health check probe is retried before the realserver is marked down.',
  retry_delay: 'The time between retries of a failed health check probe.',
  rise: 'How many health check probes in a row must succeed before a failed realserver is marked up again.',
  flap_damping: 'Whether a realserver that fails again soon after it came up needs more than `rise` successful probes.',
  warmup:
    'The maximum delay before the first run of a health check. The agent chooses a random delay up to this value. `lvsctl apply` skips the delay, because it waits for the first results.',
};

/** Schema of `check_defaults`. */
export const checkDefaults = record('default timing for health checks', {
  interval: defaulted(
    interval,
    '5s',
    descriptions.interval,
    'The default interval is short enough to take a failed realserver out of service within 13s. It is also long enough that thousands of checks cause little load.',
    '10s',
  ),
  timeout: defaulted(
    interval,
    '2s',
    descriptions.timeout,
    'The default is 2s, because a realserver that needs longer to answer a health check is also too slow for its users.',
    '1s',
  ),
  retries: defaulted(
    integer(0, 100),
    '2',
    descriptions.retries,
    'By default a failed probe is retried, because a single lost packet should not count as an outage.',
    '1',
  ),
  retry_delay: defaulted(
    pause,
    '1s',
    descriptions.retry_delay,
    'The default delay between retries gives a restarting application time to come back.',
    '2s',
  ),
  rise: defaulted(
    integer(1, 100),
    '2',
    descriptions.rise,
    'By default one successful probe is not enough, because an application that is starting may respond once and then fail again.',
    '3',
  ),
  flap_damping: defaulted(
    flag,
    'true',
    descriptions.flap_damping,
    'Flap damping is on by default, because a realserver that keeps failing under load causes errors each time it returns.',
    'false',
  ),
  warmup: optional(
    pause,
    'the value of `interval`',
    descriptions.warmup,
    '5s',
    'A random delay of up to one interval spreads the health check probes over time, so that thousands of them are not sent at once.',
  ),
});

const fromDefaults = 'the value in `check_defaults`';

const timing = {
  interval: optional(interval, fromDefaults, descriptions.interval, '10s'),
  timeout: optional(interval, fromDefaults, descriptions.timeout, '2s'),
  retries: optional(integer(0, 100), fromDefaults, descriptions.retries, '1'),
  retry_delay: optional(pause, fromDefaults, descriptions.retry_delay, '2s'),
  rise: optional(integer(1, 100), fromDefaults, descriptions.rise, '3'),
  flap_damping: optional(flag, fromDefaults, descriptions.flap_damping, 'false'),
  warmup: optional(pause, fromDefaults, descriptions.warmup, '5s'),
};

const probePort = optional(
  port,
  'the port on which the realserver receives the traffic of this service',
  'The port to which the health check connects.',
  '8080',
);

const from = record('{ address, port }', {
  address: optional(address, 'chosen by the kernel', "The source address of the health check's packets.", '192.0.2.11'),
  port: defaulted(
    integer(0, 65535),
    '0',
    "The source port of the health check's packets. If this key is 0, the kernel chooses a port.",
    'By default the kernel chooses the source port, because a fixed port allows only one probe to run at a time.',
    '0',
  ),
});

const target = {
  port: probePort,
  connect: optional(
    record('{ address, port }', {
      address: optional(
        address,
        "the realserver's address",
        'The address to which the health check connects.',
        '192.0.2.21',
      ),
      port: probePort,
    }),
    "the realserver's address and port",
    'The address and port to which the health check connects, if they differ from those of the realserver.',
    '{ address: 192.0.2.21, port: 2525 }',
  ),
  from: optional(
    from,
    'chosen by the kernel',
    "The source address and port of the health check's packets.",
    '{ address: 192.0.2.11, port: 0 }',
  ),
  mark: optional(
    integer(1, 0xffffffff),
    'none',
    "The firewall mark to set on the health check's packets, for policy routing. The mark must be outside `ipvs.probe_marks` and must not be the mark of a service. Otherwise IPVS would treat the packets as client traffic.",
    '77',
  ),
  via: defaulted(
    oneOf('rip', 'vip'),
    'rip',
    "How the health check reaches the realserver. With `via: rip`, the check connects directly to the realserver's own address. With `via: vip`, the check takes the same path as a client: it connects to each VIP and port of the service, and IPVS on this director forwards the connection to the realserver. If `port` is set, only the VIPs with that port are checked. `via: vip` detects a VIP that is missing on the realserver, an application that does not listen on the VIP, and a broken tunnel. It works on both MASTER and BACKUP, for tcp, http, https, smtp, dns and udp checks. The agent chooses the destination address, the source and the firewall mark of such a check. With DR and TUN, lvsctl enables the accept_local sysctl on the interface that receives the replies.",
    'The default is `via: rip`, because it needs no special setup. `via: vip` needs firewall marks, and the director must accept packets that have a local source address. Use `via: vip` to detect faults that only clients would see.',
    'vip',
  ),
};

/** The keys that every kind of check accepts. */
export const commonCheckFields = { ...timing, ...target };

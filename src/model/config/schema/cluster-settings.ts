/** Schema of the cluster-wide sections `sync`, `masquerade`, `ipvs`, `dns` and `metrics`. */
import { integer as storedInteger, unchecked } from '../field-schemas.ts';
import { list, named, type ValueParser } from '../parser/combinators.ts';

import { defaulted, optional, required } from '../parser/keys.ts';
import { address, interfaceName, markRange, network, port, translatedSource } from '../parser/network-values.ts';
import { asStored, record } from '../parser/record.ts';
import { duration, flag, integer, oneOf, text, textOrNumber } from '../parser/scalars.ts';

const thresholds = list(integer(0, 65535));

/** Parses the two numbers of the sysctl net.ipv4.vs.sync_threshold. */
const threshold: ValueParser<readonly [number, number]> = {
  ...thresholds,
  expected:
    'two numbers: the packet at which a connection is first synced, and the number of packets between later syncs',
  parse(raw, findings) {
    const before = findings.length;
    const [first, every, ...more] = thresholds.parse(raw, findings) ?? [];
    const isPair = first !== undefined && every !== undefined && more.length === 0;
    if (isPair && (first < every || (first === 0 && every === 0))) return [first, every];
    if (findings.length === before) {
      const expected = 'two numbers, the first smaller than the second, such as [2, 50], or [0, 0] to sync by time';
      const at = { ...raw.position, path: raw.path, suggestion: null, severity: 'error' as const };
      findings.push({ ...at, message: 'invalid sync threshold', expected });
    }
    return undefined;
  },
};

export const sync = record('connection sync settings', {
  enabled: defaulted(
    flag,
    'true',
    'Whether the directors synchronize their IPVS connection tables.',
    'Connection sync is enabled by default, because without it a failover resets every connection.',
    'true',
  ).storedAs('enabled'),
  unmanaged_peers: defaulted(
    flag,
    'false',
    'Whether load balancers that are not in the topology, such as a host with keepalived, take part in connection sync. A single director then also syncs, and `firewall: manage` accepts sync messages from any address on the sync interface.',
    'By default only the directors of the topology sync connections, because sync messages are not authenticated.',
    'true',
  ).storedIfSet('unmanagedPeers'),
  transport: defaulted(
    oneOf('multicast', 'unicast'),
    'multicast',
    'How connection sync messages reach the other directors. With `unicast`, they travel in a VXLAN tunnel on UDP port 8113, between the `dip` addresses of the sync interface. Use it in clouds, and between directors on different networks.',
    'The default is multicast, because keepalived and ipvsadm use it.',
    'unicast',
  ).storedIfSet('transport'),
  conntrackd: defaulted(
    flag,
    'false',
    'Whether the agents of two directors run conntrackd, which copies the connection tracking table to the BACKUP. Routed and masqueraded connections then survive a failover. It uses UDP port 3780 on the sync interface.',
    'It is off by default, because the connections of services do not need it.',
    'true',
  ).storedIfSet('conntrackd'),
  interface: optional(
    interfaceName,
    "the last interface listed under each director's `dip`",
    'The interface for connection sync messages. These messages are not authenticated, so do not use an interface on the client network.',
    'eth1',
  ).storedAs('interface'),
  id: optional(
    integer(0, 255),
    'the VRID of the first VRRP instance, or 1 if the topology has no instance',
    'The ID in connection sync messages. A director ignores messages whose ID differs from its own. With ID 0, a director accepts all messages.',
    '51',
  ),
  threshold: optional(
    threshold,
    '[0, 0], or [2, 50] if the topology sets the sysctl sync_refresh_period to 0',
    'When a connection is synced to the other directors (net.ipv4.vs.sync_threshold). With [0, 0], it is synced by time: when it is established, when it closes, and in between at the first client packet after each refresh period. The period is one sixth of the shortest TCP, UDP or persistence timeout, but at least 1s and at most 10s; `ipvs.sysctl.sync_refresh_period` overrides it. With [N, PERIOD], a connection is synced at its Nth packet, and then again every PERIOD packets.',
    '[2, 50]',
    'Connections are synced by time, because with a packet count the other directors forget a quiet connection after `ipvs.timeouts.tcp`, and a crash of the MASTER then resets it.',
  ),
  maxlen: defaulted(
    integer(24, 65515),
    '64',
    'The maximum size of the connection sync messages that a director sends, in bytes. A director accepts messages of up to 32768 bytes, or of this size if it is larger. With the value 64, a busy director without NAT services sends messages of 1232 bytes.',
    'The default size is small, so that a sync message fills up quickly and is sent sooner. The kernel delays a partly filled message for up to 2s. A busy director fills a large message just as quickly.',
    '128',
  ).storedAs('maxlen', { schema: storedInteger(0, 65_535) }),
  port: defaulted(
    port,
    '8848',
    'The UDP port for connection sync messages.',
    "lvsctl uses the kernel's default port for connection sync.",
    '8849',
  ).storedAs('port'),
  ttl: defaulted(
    integer(1, 255),
    '1',
    'The TTL of connection sync messages.',
    'The default TTL is 1, because connection sync messages should not leave the local network.',
    '2',
  ).storedAs('ttl', { schema: storedInteger(0, 255) }),
  group: optional(
    address,
    '224.0.0.81, or ff02::81 if every `dip` of the sync interface is IPv6',
    'The multicast group for connection sync messages.',
    '224.0.0.82',
    "224.0.0.81 is the kernel's default group. If the sync interface has only IPv6 addresses, an IPv6 group is used, because the interface needs an address in the same family as the group.",
  ),
});

export const masqueradedNetworks = record('{ from, to }', {
  from: required(
    list(network, 1),
    'The networks whose outbound connections are masqueraded. Traffic between masqueraded networks keeps its addresses.',
    '[10.0.0.0/24]',
  ).storedAs('from'),
  to: required(
    translatedSource,
    "The new source address: a VIP, or `true` for the director's address on the outgoing interface. Connections survive a failover only with a VIP and `sync.conntrackd`.",
    '192.0.2.100',
  ).storedAs('to'),
});

/**
 * Parses an IPVS connection timeout. It must be a whole number of seconds, because the kernel stores the timeout in
 * seconds.
 */
const kernelTimeout = duration({ min: '1s', max: '24d', step: '1s' });
const vsSysctl = text('the name of a sysctl under net.ipv4.vs (such as expire_nodest_conn)', /^[a-z][a-z0-9_]*$/);

export const timeouts = record('{ tcp, tcp_fin, udp }', {
  tcp: optional(
    kernelTimeout,
    "the kernel's default, 15m",
    'How long IPVS keeps an idle TCP connection in its table.',
    '20m',
  ).storedAs('tcp'),
  tcp_fin: optional(
    kernelTimeout,
    "the kernel's default, 2m",
    'How long IPVS keeps a TCP connection in its table after a FIN.',
    '1m',
  ).storedAs('tcpFin'),
  udp: optional(
    kernelTimeout,
    "the kernel's default, 5m",
    'How long IPVS keeps an idle UDP flow in its table.',
    '2m',
  ).storedAs('udp'),
});

export const ipvs = record('IPVS settings', {
  timeouts: defaulted(
    asStored(timeouts),
    '{}',
    'The timeouts of IPVS connection entries, as set by `ipvsadm --set`.',
    "By default lvsctl does not change the kernel's IPVS timeouts.",
    '{ tcp: 20m, tcp_fin: 1m, udp: 2m }',
  ).storedAs('timeoutsMs'),
  connection_table_bits: optional(
    integer(8, 27),
    '18, unless the director already has a larger table',
    'The size of the IPVS connection table: a value of N gives 2^N hash buckets. The size takes effect when the ip_vs module is loaded. If you set this key and the module is already loaded with another size, `lvsctl plan` warns until the director is rebooted. Linux before 6.5 gets at most 20.',
    '20',
    "The default takes 2 MiB and has four entries per bucket at a million connections. The kernel's default of 12 would have 244, which every packet must search. A much larger table makes the connections slow to list.",
  ).storedAs('connectionTableBits', { schema: unchecked() }),
  on_start: defaulted(
    oneOf('adopt', 'flush'),
    'adopt',
    'What a starting agent does with the existing IPVS table. With `adopt`, the agent keeps the entries and manages them. With `flush`, the agent clears the table.',
    'By default the existing IPVS table is kept, because restarting the agent must not drop connections.',
    'flush',
  ).storedAs('onStart'),
  on_stop: defaulted(
    oneOf('keep', 'flush'),
    'keep',
    'What a stopping agent does with the IPVS table. With `keep`, the table stays in the kernel. With `flush`, the agent clears the table. In both cases the agent removes the VIPs.',
    'By default the IPVS table is kept, so that open connections through this director continue to work after the agent stops.',
    'flush',
  ).storedAs('onStop'),
  probe_marks: defaulted(
    markRange,
    '0x4c560000/16',
    'The range of firewall marks reserved for the agent. The agent uses one mark for each realserver that has a `via: vip` check. The agent also uses the last marks of the range during planned failovers. Services and checks must not use these marks, and `lvsctl status` does not show them.',
    'Other software is unlikely to use the firewall marks in the default range (0x4c56 is "LV" in ASCII).',
    '0x4c570000/16',
  ).storedAs('probeMarks'),
  sysctl: defaulted(
    named(vsSysctl, textOrNumber),
    '{}',
    'IPVS sysctls to set on the directors, written without the prefix net.ipv4.vs. They override these defaults of lvsctl: conn_reuse_mode 3 (with DR or TUN), expire_quiescent_template 1, expire_nodest_conn 0, backup_only 0, sloppy_tcp 0, sync_sock_size 4194304 and sync_refresh_period (see `sync.threshold`). The agent may set expire_nodest_conn to 1 while a realserver with weight 0 still has connections. It also enables sloppy_tcp during a planned failover.',
    'This key is empty by default, because lvsctl already sets the IPVS sysctls that draining and failover need. Override them with care. Without conn_reuse_mode 3, a client that reuses a source port can reach a drained realserver. With expire_nodest_conn 1, a single failed check can drop open connections.',
    '{ sync_sock_size: 8388608 }',
  ),
});

export const dns = named(text('a domain name', /^[A-Za-z0-9*_][A-Za-z0-9._*-]{0,252}$/), list(address, 1));

export const metrics = record('{ port, interface, textfile }', {
  port: optional(
    port,
    'no port is opened',
    "The TCP port on which each agent serves GET /metrics for Prometheus. The agent listens only on the director's own address. There is no authentication.",
    '9184',
    'No port is opened by default, because metrics are also available over SSH (`lvsctl metrics`) and as a file for node_exporter (`textfile`).',
  ).storedAs('port'),
  interface: optional(
    interfaceName,
    "the last interface listed under each director's `dip`",
    "The interface on which the agent serves metrics. The agent listens on the director's own address (`dip`) on that interface. Do not use an interface on the client network.",
    'eth1',
  ).storedAs('interface'),
  textfile: optional(
    text('an absolute path that ends in .prom', /^\/\S+\.prom$/),
    'no file is written',
    "The file to which each agent writes its metrics every 15s, for node_exporter's textfile collector. The folder must exist.",
    '/var/lib/prometheus/node-exporter/lvs.prom',
  ).storedAs('textfile'),
});

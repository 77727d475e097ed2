/** Schema of `services`. */

import { defaulted, list, oneOrMore, optional, record, required } from '../parser/combinators.ts';
import { listener, port } from '../parser/network-values.ts';
import { duration, flag, integer, oneOf, share } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { notifyUser } from './notify.ts';
import { fwmark, persistence, scheduler } from './scheduler.ts';
import { checks, mode, realserverEntry, sorry } from './service-realservers.ts';

const tunnel = record('{ type, port, checksum }', {
  type: defaulted(
    oneOf('ipip', 'gue', 'gre'),
    'ipip',
    'The type of tunnel encapsulation. lvsctl configures the realservers to receive it. `gue` uses UDP, so ECMP routes and firewalls can distinguish the flows. `gue` needs Linux 5.2 on the directors, or 5.3 with a checksum. `gre` needs Linux 5.3.',
    'Every kernel supports IP-in-IP.',
    'gue',
  ),
  port: defaulted(
    port,
    '6080',
    'The UDP port for GUE on the realservers. The kernel listens on this port, so no application can use it.',
    'This is the registered port for GUE.',
    '6080',
  ),
  checksum: defaulted(
    flag,
    'true',
    'Whether GUE and GRE packets carry a checksum. GRE services that share a realserver must use the same value, because the GRE device of the realserver accepts either packets with a checksum or packets without one.',
    'The checksum of the encapsulated packet does not protect the tunnel header.',
    'false',
  ),
});

const quorum = record('{ weight, hysteresis, up, down, on_stop }', {
  weight: defaulted(
    integer(1, 1_000_000),
    '1',
    'The minimum total weight of healthy realservers that the service needs.',
    'One healthy realserver is enough to serve clients.',
    '3',
  ),
  hysteresis: defaulted(
    integer(0, 1_000_000),
    '0',
    'A margin that prevents flapping. The quorum is lost when the total weight of healthy realservers falls below `weight` − `hysteresis`. It is regained when the total reaches `weight` + `hysteresis`.',
    'A margin is needed only if the total weight fluctuates around the quorum.',
    '1',
  ),
  up: optional(
    argv,
    'no command',
    'The command to run when the service reaches or regains its quorum. It runs as `notify.user`.',
    '[/usr/local/bin/quorum, up]',
  ),
  down: optional(
    argv,
    'no command',
    'The command to run when the service loses its quorum. It runs as `notify.user`.',
    '[/usr/local/bin/quorum, down]',
  ),
  on_stop: defaulted(
    oneOf('down', 'none'),
    'none',
    'What happens when the agent stops: `down` runs the `quorum.down` command, `none` runs nothing.',
    'The IPVS table stays in the kernel and keeps forwarding traffic after the agent stops.',
    'down',
  ),
});

const realserverCommand = (state: string) =>
  optional(
    argv,
    'no command',
    `The command to run when a realserver of the service goes ${state}.`,
    `[/usr/local/bin/rs, ${state}]`,
  );

export const service = record('a virtual service', {
  listen: required(
    oneOrMore(listener),
    'The VIP and port that clients connect to, or a list of them in one address family. The protocol is TCP unless you append /udp or /sctp. Write IPv6 addresses in brackets. Each listener becomes its own IPVS service, unless `fwmark` combines them.',
    '[192.0.2.100:80, 192.0.2.101:80]',
  ),
  fwmark: optional(
    fwmark,
    'none',
    'Combines all listeners into one IPVS service on this firewall mark. `auto` picks a free mark. `lvsctl apply` creates the rules that mark the packets.',
    'auto',
  ),
  mode: required(
    mode,
    "The forwarding method. `dr` (direct routing): realservers are on the directors' network and reply directly to clients. `nat`: requests and replies both pass through the director. `tun`: requests reach the realservers through an IP tunnel.",
    'dr',
  ),
  tunnel: defaulted(
    tunnel,
    '{}',
    'The tunnel settings for `mode: tun`.',
    'Plain IP-in-IP works on every host.',
    '{ type: gue, port: 6080, checksum: false }',
  ),
  scheduler: defaulted(
    scheduler,
    'wlc',
    'The IPVS scheduler, which chooses the realserver for each new connection.',
    'Weighted least connections balances load well when some requests are slower than others.',
    '{ name: mh, flags: [port], fallback: true }',
  ),
  one_packet: defaulted(
    flag,
    'false',
    'For UDP: schedules every datagram separately (one-packet scheduling).',
    'Most UDP protocols expect all datagrams of a flow to reach the same host.',
    'true',
  ),
  persistence: optional(
    persistence,
    'off',
    'Sends all connections of a client to the same realserver. The value sets how long the client stays assigned to that realserver.',
    '{ timeout: 6m, netmask: 255.255.255.0 }',
    'Most applications do not need persistence, and it makes the load uneven.',
  ),
  realservers: optional(
    list(realserverEntry, 1),
    'all realservers of the same address family',
    'The realservers and groups that serve this service. If several entries include the same realserver, the later entry overrides the earlier one.',
    '[v4, { name: web1, weight: 10 }]',
  ),
  checks: defaulted(
    checks,
    '[]',
    'The health checks for each realserver. All must pass. A realserver without checks always counts as up.',
    'A meaningful check depends on the application.',
    '[{ http: /healthz }]',
  ),
  start: defaulted(
    oneOf('down', 'up'),
    'down',
    'The state of a new realserver until its first check result. A realserver that is already in the IPVS table when the agent starts keeps its state.',
    'A new realserver should pass its checks before it gets traffic.',
    'up',
  ),
  on_fail: optional(
    record('{ action, after }', {
      action: optional(
        oneOf('quiesce', 'remove'),
        '`quiesce`; but `remove` if the scheduler is dh or the service sets `drain.persistent: wait`',
        'What to do with a failed realserver. `quiesce` sets its weight to 0 and keeps existing connections; `remove` deletes it from the IPVS table. UDP services always delete the failed realserver, because existing flows would otherwise keep going to it.',
        'remove',
        'A failed check should not drop connections that still work. There are two exceptions. The dh scheduler has no fallback, so it would refuse the clients of a realserver with weight 0. With `drain.persistent: wait`, persistent clients would stay on the failed realserver.',
      ),
      after: defaulted(
        duration({ min: '0s', max: '1d' }),
        '0s',
        'With `action: remove`: how long a failed realserver stays at weight 0 before it is deleted.',
        "The check's retries already provide a delay.",
        '30s',
      ),
    }),
    'the realserver gets weight 0 immediately; it is removed instead if weight 0 would not move its clients to other realservers',
    'What happens to a realserver whose health checks fail.',
    '{ action: remove, after: 30s }',
  ),
  slow_start: defaulted(
    duration({ min: '0s', max: '1d' }),
    '0s',
    'The duration of slow start. When a realserver starts to serve, its weight rises gradually from 1 to the configured value during this time. A weight set by an operator applies immediately.',
    'Most applications can handle full load immediately.',
    '30s',
  ),
  drain: defaulted(
    record('{ timeout, persistent }', {
      timeout: defaulted(
        duration({ min: '0s', max: '7d' }),
        '10m',
        'How long a drain waits for open connections to end.',
        'This is long enough for most downloads to finish, and it keeps abandoned connections from blocking maintenance.',
        '20m',
      ),
      persistent: defaulted(
        oneOf('move', 'wait'),
        'move',
        'What happens to persistent clients during a drain. `move` sends their next connection to another realserver; `wait` keeps them on the drained realserver until their persistence expires.',
        'A drain may never finish if the realserver keeps getting new connections.',
        'wait',
      ),
    }),
    '{}',
    'How a realserver of this service is drained.',
    'A drain waits up to 10m, and persistent clients move to other realservers.',
    '{ timeout: 20m, persistent: wait }',
  ),
  quorum: defaulted(
    quorum,
    '{}',
    'The minimum healthy capacity of the service, and the commands to run when it is lost or regained.',
    'One healthy realserver is enough to serve clients.',
    '{ weight: 3, hysteresis: 1 }',
  ),
  fail_open: optional(
    record('{ share }', {
      share: optional(
        share,
        '80%, or 100% (disabled) if the service has a sorry server',
        'The fail-open threshold. Fail-open starts when this percentage of the healthy realservers, and at least two of them, fail within one check interval. The failed realservers then keep getting traffic until they recover or the failure is no longer widespread. 100% disables fail-open. A failing `file` check does not count, because it is treated as a deliberate action of an operator.',
        '60%',
        'If nearly all realservers fail at once, the check or the network is probably at fault. If the service has a sorry server, clients are sent to that server instead.',
      ),
    }),
    'a threshold of 80%, or disabled if the service has a sorry server',
    "Keeps sending traffic to the realservers when nearly all of them fail their checks at once. If another director's checks still pass, the MASTER role moves to that director.",
    '{ share: 60% }',
    'If nearly all realservers fail at once, the check or the network is probably at fault.',
  ),
  sorry: optional(
    sorry,
    'none',
    'The sorry server, which receives the traffic while the service has lost its quorum. `local` means a server on each director that listens on the VIP and port.',
    '{ address: 192.0.2.200, port: 8080, mode: nat }',
  ),
  notify: defaulted(
    record('{ up, down, user }', { up: realserverCommand('up'), down: realserverCommand('down'), user: notifyUser }),
    '{}',
    'Commands to run when a realserver of the service goes up or down, for at most 30s each. They get LVS_SERVICE and LVS_REALSERVER in addition to the environment variables of VRRP notify commands.',
    'Commands run only if you configure them.',
    '{ up: [/usr/local/bin/rs, up] }',
  ),
  only_when_master: defaulted(
    flag,
    'false',
    'Runs the health checks and creates the IPVS entries only while the director is MASTER for a VIP of the service. With this setting, a BACKUP starts its checks only when it takes over.',
    'A BACKUP that already has check results can take over immediately.',
    'true',
  ),
});

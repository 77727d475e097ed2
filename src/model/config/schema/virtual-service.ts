/** Schema of the topology section `services`. */

import { alternatives, list, mapped, named, oneOrMore, type Parsed } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { listener, port, sourceAddress } from '../parser/network-values.ts';
import { asStored, record, requiredUnless } from '../parser/record.ts';
import { duration, flag, integer, name, oneOf, percentage, share } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { realserverNotify } from './notify.ts';
import { perDirectorRecord } from './per-director.ts';
import { ftp, fwmark, persistence, scheduler } from './scheduler.ts';
import { checks, mode, realserverEntry, sorry } from './service-realservers.ts';

/**
 * The default fail-open threshold. If this fraction of the realservers fails at once, the health check itself is
 * probably broken, so they keep receiving traffic. This default applies only to services without a sorry server. With a
 * sorry server, fail-open is off by default.
 */
export const DEFAULT_FAIL_OPEN_SHARE = 0.8;

/** Release 0.1.0 did not always store these fields. */
const LATER = { isAddedLater: true } as const;

export const failOpenSettings = record('{ share }', {
  share: optional(
    share,
    '80%, or 100% (disabled) if the service has a sorry server',
    'The percentage of realservers that must fail together to start fail-open. During fail-open, the failed realservers keep getting traffic. Fail-open starts when this percentage of the healthy realservers, and at least two of them, fail within one check interval. Fail-open ends when the realservers recover or the failure is no longer widespread. The value 100% disables fail-open. A failing `file` check does not count, because it is treated as a deliberate action of an operator.',
    '60%',
    'Fail-open is enabled by default, because a failure of nearly all realservers at once usually means that the check or the network is broken. With a sorry server, fail-open is disabled by default, so that clients go to the sorry server.',
  ),
});

/**
 * `false` sets the threshold `share` to 100%, which disables fail-open. `true` sets the default threshold, which
 * enables fail-open even if the service has a sorry server.
 */
const failOpen = alternatives<Parsed<typeof failOpenSettings>>('true, false or { share }', {
  scalar: mapped(flag, (isEnabled) => ({ share: isEnabled ? DEFAULT_FAIL_OPEN_SHARE : 1 })),
  map: failOpenSettings,
});

export const tunnel = record('{ type, port, checksum }', {
  type: defaulted(
    oneOf('ipip', 'gue', 'gre'),
    'ipip',
    'The type of tunnel encapsulation. lvsctl configures the realservers to accept this type. `gue` uses UDP, so ECMP routes and firewalls can distinguish the flows. `gue` needs Linux 5.2 on the directors, or Linux 5.3 if `checksum` is true. `gre` needs Linux 5.3.',
    'The default is IP-in-IP, because every kernel supports it.',
    'gue',
  ).storedAs('type'),
  port: defaulted(
    port,
    '6080',
    'The UDP port on which the realservers receive GUE tunnel packets. The kernel listens on this port, so applications cannot use the port.',
    'The default, 6080, is the registered port for GUE.',
    '6080',
  ).storedAs('port'),
  checksum: defaulted(
    flag,
    'true',
    'Whether GUE and GRE packets carry a checksum. GRE services that share a realserver must use the same value, because the GRE device of the realserver cannot accept packets both with and without a checksum.',
    'The tunnel checksum is enabled by default, because the checksum of the inner packet does not protect the tunnel header.',
    'false',
  ).storedAs('checksum'),
});

export const quorum = record('{ weight, hysteresis, up, down, on_stop }', {
  weight: defaulted(
    integer(1, 1_000_000),
    '1',
    'The minimum total weight of healthy realservers that the service needs.',
    'The default quorum is a weight of 1, because one healthy realserver is enough to serve clients.',
    '3',
  ).storedAs('weight'),
  hysteresis: defaulted(
    integer(0, 1_000_000),
    '0',
    'A margin around the quorum weight, which keeps the service from losing and regaining its quorum repeatedly. The quorum is lost when the total weight of healthy realservers falls below `weight` − `hysteresis`. It is regained when the total reaches `weight` + `hysteresis`.',
    'There is no margin by default. You need one only if the total weight of healthy realservers often moves just above and below the quorum.',
    '1',
  ).storedAs('hysteresis', LATER),
  up: optional(
    argv,
    'no command',
    'The command to run when the service reaches or regains its quorum. The command runs as the user set in `notify.user`.',
    '[/usr/local/bin/quorum, up]',
  ).storedAs('up', LATER),
  down: optional(
    argv,
    'no command',
    'The command to run when the service loses its quorum. The command runs as the user set in `notify.user`.',
    '[/usr/local/bin/quorum, down]',
  ).storedAs('down', LATER),
  on_stop: defaulted(
    oneOf('down', 'none'),
    'none',
    'Whether the agent runs the `quorum.down` command when the agent stops. The value `down` runs the command, and `none` does not.',
    'By default no command runs, because the service stays available: the IPVS table remains in the kernel and keeps forwarding traffic after the agent stops.',
    'down',
  ).storedAs('onStop', LATER),
});

export const onFail = record('{ action, after }', {
  action: optional(
    oneOf('quiesce', 'remove', 'reset'),
    '`quiesce`; but `reset` with `one_writer`, and `remove` if the scheduler is dh or the service sets `drain.persistent: wait`',
    "What the agent does with a realserver that fails its checks or lacks the role. `quiesce` sets the realserver's weight to 0 and keeps existing connections. `remove` deletes the realserver from the IPVS table, so that its connections hang until it returns. `reset` sets weight 0 and ends its connections in this service, so that the clients connect again. With `quiesce`, UDP services delete a failed realserver too, because existing flows would otherwise keep going to that realserver.",
    'remove',
    'The default is `quiesce`, because a failed check should not drop connections that still work. In two cases the default is `remove`. The dh scheduler has no fallback, so it would refuse the clients of a realserver with weight 0. With `drain.persistent: wait`, persistent clients would stay on the failed realserver.',
  ),
  after: defaulted(
    duration({ min: '0s', max: '1d' }),
    '0s',
    'How long a failed realserver stays at weight 0 before it is deleted from the IPVS table, or its connections are ended. This key has no effect with `action: quiesce`, and a reset does not wait if the role or the writer has moved.',
    'By default the agent acts immediately, because the retries of the health check have already caused a delay.',
    '30s',
  ).storedAs('afterMs'),
});

export const failBack = record('{ after, connections }', {
  after: defaulted(
    duration({ min: '0s', max: '1d' }),
    '30s',
    'How long the other realservers must have their quorum again before they take the traffic back from the standbys. If the standbys fail or are drained, the traffic returns at once.',
    'The default of 30s keeps the traffic away from a realserver that fails again soon after its return.',
    '5m',
  ).storedAs('afterMs'),
  connections: defaulted(
    oneOf('keep', 'reset'),
    'keep',
    'What happens to the open connections of a standby when the traffic returns. `keep` leaves them there, so a database can have two writers. `reset` ends them, which aborts open transactions.',
    'By default the connections stay, because a fail-back should fail no request.',
    'reset',
  ).storedAs('connections'),
});

export const drain = record('{ timeout, on_timeout, persistent }', {
  timeout: defaulted(
    duration({ min: '0s', max: '7d' }),
    '10m',
    'How long lvsctl waits for the open connections of a drained realserver to end.',
    'The default of 10m lets most downloads finish, but does not let abandoned connections block maintenance forever.',
    '20m',
  ).storedAs('timeoutMs'),
  on_timeout: defaulted(
    oneOf('stop', 'continue'),
    'stop',
    'What `lvsctl maintain`, `lvsctl drain --wait` and the playbook module `drain` do if connections remain after the timeout. `stop` reports a failure. `continue` goes on and reports how many connections were left. Use it for connections that never end, such as WebSockets.',
    'By default lvsctl stops, because the maintenance may cut the remaining connections.',
    'continue',
  ).storedIfSet('onTimeout'),
  persistent: defaulted(
    oneOf('move', 'wait'),
    'move',
    'What happens to persistent clients during a drain. `move` sends their next connection to another realserver; `wait` keeps them on the drained realserver until their persistence expires.',
    'By default persistent clients move to another realserver, because a drain may never finish if the realserver keeps getting new connections.',
    'wait',
  ).storedAs('persistent'),
});

const serviceKeys = perDirectorRecord('a virtual service', '{ lb2: { realservers: [web2] } }', {
  listen: optional(
    oneOrMore(listener),
    'none; only a service with `fwmark.external` may omit this key',
    'The VIP and port that clients connect to (a listener), or a list of listeners in one address family. The protocol is TCP unless you append /udp or /sctp. Write IPv6 addresses in brackets. Each listener becomes a separate IPVS service, unless `fwmark` is set. A port range such as 192.0.2.100:30000-30999 implies `fwmark: auto`.',
    '[192.0.2.100:80, 192.0.2.101:80]',
  ),
  fwmark: optional(
    fwmark,
    'none, or auto if `listen` has a port range',
    'Combines all addresses in `listen` into one IPVS service that matches this firewall mark. With `fwmark: auto`, lvsctl picks an unused mark. `lvsctl apply` creates the rules that mark the packets, unless `external` is set.',
    'auto',
  ),
  mode: required(
    mode,
    "The forwarding method. `dr` (direct routing): realservers are on the directors' network and reply directly to clients. `nat`: requests and replies both pass through the director. `tun`: requests reach the realservers through an IP tunnel.",
    'dr',
  ).storedAs('mode'),
  source_nat: defaulted(
    sourceAddress,
    'false',
    "Whether the director also translates the client's address in NAT mode (full NAT). The realservers then reply to the director and need no `gateway`. With `true`, the new source is the director's address on the outgoing interface. Give a VIP instead, so that open connections survive a failover. The realservers do not see the client's address.",
    "Source NAT is off by default, because it hides the client's address from the realservers.",
    'true',
  ).storedIfSet('sourceNat'),
  ftp: optional(
    ftp,
    'port 21 if a NAT service listens on it, otherwise false',
    "The ports in `listen` that carry FTP control connections in NAT mode. The kernel's FTP helper puts the VIP into the server's answers on these ports and forwards the data connections. `true` selects every single TCP port of the service, and `false` turns the helper off.",
    '2121',
    "The helper is on for port 21, because without it a passive FTP server tells clients the realserver's own address.",
  ),
  tunnel: defaulted(
    asStored(tunnel),
    '{}',
    'The tunnel settings for `mode: tun`.',
    'By default the tunnel uses plain IP-in-IP, because that works on every host.',
    '{ type: gue, port: 6080, checksum: false }',
  ).storedAs('tunnel'),
  scheduler: optional(
    scheduler,
    'wlc, or wrr with `shares`; on a VIP under `bgp`, mh with the flag `port`, or without that flag if the service has `persistence`',
    'The IPVS scheduler, which chooses the realserver for each new connection.',
    '{ name: mh, flags: [port], fallback: true }',
    'The default is wlc (weighted least connections), because it balances the load well even if some requests are slower than others. With mh, all directors choose the same realserver for a connection.',
  ).perDirector(),
  one_packet: defaulted(
    flag,
    'false',
    'Whether IPVS chooses a realserver for every UDP datagram separately (one-packet scheduling).',
    'One-packet scheduling is off by default, because most UDP protocols expect all datagrams of a flow to reach the same host.',
    'true',
  ).storedAs('onePacket'),
  persistence: optional(
    persistence,
    'off',
    'Sends all connections of a client to the same realserver. The value sets how long the client stays assigned to that realserver.',
    '{ timeout: 6m, netmask: 255.255.255.0 }',
    'Persistence is off by default, because it makes the load uneven and most applications do not need it.',
  ).perDirector(),
  realservers: optional(
    list(realserverEntry, 1),
    'the groups in `shares`, or else all realservers that have an address in the address family of the service',
    'The realservers and groups that serve this service. If several entries include the same realserver, the later entry overrides the earlier one.',
    '[v4, { name: web1, weight: 10 }]',
  ).perDirector(),
  shares: optional(
    named(name, percentage(0), 1),
    'none; the weights alone divide the traffic',
    'The share of the new connections that each group, or single realserver, gets. The shares add up to 100%, whatever the sizes of the groups. Within a group, the weights divide its share. A group with 0% gets no traffic, even if all others fail. `lvsctl weight GROUP 10%` shifts the shares.',
    '{ blue: 90%, green: 10% }',
  ),
  checks: defaulted(
    checks,
    '[]',
    'The health checks that run against each realserver of the service. A realserver is up only if all checks pass. A realserver without checks always counts as up.',
    'There is no default check, because each application needs a different one.',
    '[{ http: /healthz }]',
  ).perDirector(),
  start: defaulted(
    oneOf('down', 'up'),
    'down',
    'The health state that a new realserver has until its first check result arrives. This key does not apply to a realserver that is already in the IPVS table when the agent starts: that realserver keeps its state.',
    'By default a new realserver starts as down, so that it gets traffic only after it has passed its checks.',
    'up',
  )
    .storedAs('start')
    .perDirector(),
  on_fail: optional(
    onFail,
    'a failed realserver gets weight 0 immediately. With the dh scheduler or `drain.persistent: wait`, the realserver is deleted from the IPVS table instead',
    'What happens to a realserver whose health checks fail.',
    '{ action: remove, after: 30s }',
  ).perDirector(),
  one_writer: optional(
    flag,
    'false, and `validate` warns if the service looks like a database with two writers',
    'Whether at most one realserver gets connections. All directors choose the same one. It stays while it passes its checks, and the order of `realservers` decides otherwise. The connections of all other realservers are reset. Services without a role check share one writer if they list the same realservers and ports in the same order. Set `false` for a pool of readers, to turn the warning off.',
    'true',
  ),
  fail_back: optional(
    failBack,
    'the traffic returns after 30s, and the standbys keep their connections',
    'How the traffic returns from the standbys (`standby: true`) to the other realservers.',
    '{ after: 1m, connections: reset }',
  ),
  slow_start: defaulted(
    duration({ min: '0s', max: '1d' }),
    '0s',
    'The duration of slow start. When a realserver starts to serve, its share of the connections rises gradually during this time. With the schedulers wlc and wrr, that works at any weight. A weight set by an operator applies immediately.',
    'Slow start is off by default, because most applications can handle full load immediately.',
    '30s',
  ).storedAs('slowStartMs', LATER),
  drain: defaulted(
    asStored(drain),
    '{}',
    'Settings for draining a realserver of this service. A drained realserver gets no new connections, so that it can be taken out of service.',
    'By default lvsctl waits up to 10m for connections to end, and persistent clients move to other realservers.',
    '{ timeout: 20m, persistent: wait }',
  ).storedAs('drain'),
  quorum: defaulted(
    asStored(quorum),
    '{}',
    'The quorum: the minimum total weight of healthy realservers that the service needs. This section also sets the commands to run when the quorum is lost or regained.',
    'The default quorum is a weight of 1, because one healthy realserver is enough to serve clients.',
    '{ weight: 3, hysteresis: 1 }',
  )
    .storedAs('quorum')
    .perDirector(),
  fail_open: optional(
    failOpen,
    'fail-open starts when 80% of the realservers fail together; it is disabled if the service has a sorry server',
    'Protects the service against a broken health check. If nearly all realservers fail their checks at the same time, the director keeps sending traffic to them. This behaviour is called fail-open. The quorum commands, metrics and alerts still follow the checks. `false` disables fail-open, and `true` enables it with a share of 80%. If the same checks still pass on another director, that director becomes MASTER.',
    '{ share: 60% }',
    'Fail-open is enabled by default, because a failure of nearly all realservers at once usually means that the check or the network is broken.',
  ).perDirector(),
  sorry: optional(
    sorry,
    'none',
    "The sorry server: a fallback server that receives the traffic while the service is below its quorum. With `sorry: local`, each director sends the traffic to a local program that listens on the service's VIP and port.",
    '{ address: 192.0.2.200, port: 8080, mode: nat }',
  ).perDirector(),
  notify: defaulted(
    realserverNotify,
    '{}',
    'Commands to run when a realserver of the service goes up or down. A command gets the same environment variables as a VRRP notify command, plus LVS_SERVICE and LVS_REALSERVER.',
    'No notify commands run by default, because they depend on your environment.',
    '{ up: [/usr/local/bin/rs, up] }',
  )
    .storedAs('notify', LATER)
    .perDirector(),
  only_when_master: defaulted(
    flag,
    'false',
    "If this key is true, a director runs the service's health checks and creates its IPVS entries only while the director is MASTER for a VIP of the service. A BACKUP then starts the checks only when it becomes MASTER.",
    'By default a BACKUP also runs the checks, so that it already has the results and can take over immediately.',
    'true',
  ).storedAs('onlyWhenMaster', LATER),
});

export const service = requiredUnless(
  serviceKeys,
  'listen',
  (raw) => raw.fwmark?.external === true,
  (raw) => (raw.fwmark === undefined ? null : '`external: true` in `fwmark`, if your own rules set the mark'),
);

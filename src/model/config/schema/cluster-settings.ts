/** Schema of the cluster-wide sections `sync`, `ipvs`, `alerts` and `dns`. */

import { defaulted, list, mapped, named, optional, record, required, type ValueParser } from '../parser/combinators.ts';
import { address, interfaceName, markRange, port } from '../parser/network-values.ts';
import { duration, flag, integer, oneOf, scalar, text, textOrNumber } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';

const thresholds = list(integer(0, 65535));

/** The two numbers of net.ipv4.vs.sync_threshold. */
const threshold: ValueParser<readonly [number, number]> = {
  ...thresholds,
  expected: 'two numbers: the first packet to sync, and the period in packets',
  parse(raw, findings) {
    const before = findings.length;
    const [first, every, ...more] = thresholds.parse(raw, findings) ?? [];
    if (first !== undefined && every !== undefined && more.length === 0 && first < every) return [first, every];
    if (findings.length === before) {
      const expected = 'two numbers, the first smaller than the second, such as [2, 50]';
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
    'Without connection sync, a failover resets every connection.',
    'true',
  ),
  interface: optional(
    interfaceName,
    "the interface of each director's last `dip`",
    'The interface for connection sync messages. These messages are not authenticated, so do not use an interface on the client network.',
    'eth1',
  ),
  id: optional(
    integer(1, 255),
    'the VRID of the first instance, or 1 if there is none',
    'The sync ID. A director accepts only connection sync messages with the same ID.',
    '51',
  ),
  threshold: defaulted(
    threshold,
    '[2, 50]',
    'When a connection is synced to the other directors, written as [N, PERIOD]. The connection is first synced at its packet number N, and then again every PERIOD packets (net.ipv4.vs.sync_threshold).',
    'With N = 2, a connection is synced even if it becomes idle right after the handshake. Packet 1 is the SYN, which the kernel does not sync.',
    '[2, 50]',
  ),
  maxlen: defaulted(
    integer(24, 65515),
    '64',
    'The maximum size of a connection sync message, in bytes.',
    'The kernel delays a partly filled message for up to 2s. A small message fills up quickly and is sent sooner.',
    '128',
  ),
  port: defaulted(port, '8848', 'The UDP port for connection sync messages.', "This is the kernel's default.", '8849'),
  ttl: defaulted(
    integer(1, 255),
    '1',
    'The TTL of connection sync messages.',
    'Sync messages should not leave the local network segment.',
    '2',
  ),
  group: optional(
    address,
    '224.0.0.81, or ff02::81 if every `dip` of the sync interface is IPv6',
    'The multicast group for connection sync messages.',
    '224.0.0.82',
    "224.0.0.81 is the kernel's default. The sync interface needs an address in the same family as the group.",
  ),
});

/** The kernel stores these timeouts in whole seconds. */
const kernelTimeout = duration({ min: '1s', max: '24d', step: '1s' });
const vsSysctl = text('a sysctl under net.ipv4.vs, such as expire_nodest_conn', /^[a-z][a-z0-9_]*$/);

export const ipvs = record('IPVS settings', {
  timeouts: defaulted(
    record('{ tcp, tcp_fin, udp }', {
      tcp: optional(
        kernelTimeout,
        "the kernel's default, 15m",
        'How long IPVS keeps an idle TCP connection in its table.',
        '20m',
      ),
      tcp_fin: optional(
        kernelTimeout,
        "the kernel's default, 2m",
        'How long IPVS keeps a TCP connection in its table after a FIN.',
        '1m',
      ),
      udp: optional(
        kernelTimeout,
        "the kernel's default, 5m",
        'How long IPVS keeps an idle UDP flow in its table.',
        '2m',
      ),
    }),
    '{}',
    'The timeouts of IPVS connection entries, as set by `ipvsadm --set`.',
    "The kernel's timeouts are left unchanged.",
    '{ tcp: 20m, tcp_fin: 1m, udp: 2m }',
  ),
  connection_table_bits: optional(
    integer(8, 20),
    "the kernel's default, 12",
    'The number of hash buckets in the IPVS connection table, as a power of two. It takes effect when the ip_vs module is loaded. If the module is already loaded with another size, `lvsctl plan` warns until the director is rebooted.',
    '20',
    'A larger table is needed only for far more than a million concurrent connections, because the hash chains then become long. Each bucket takes 8 bytes.',
  ),
  on_start: defaulted(
    oneOf('adopt', 'flush'),
    'adopt',
    'What the agent does with the existing IPVS table when it starts: `adopt` keeps and manages it, `flush` clears it.',
    'Restarting the agent must not drop connections.',
    'flush',
  ),
  on_stop: defaulted(
    oneOf('keep', 'flush'),
    'keep',
    'What the agent does with the IPVS table when it stops: `keep` leaves it in place, `flush` clears it. The VIPs are always removed.',
    'With `keep`, open connections through this director continue to work after the agent stops.',
    'flush',
  ),
  probe_marks: defaulted(
    markRange,
    '0x4c560000/16',
    'The range of firewall marks reserved for the agent. The agent uses one mark for each realserver that has a `via: vip` check. It uses the last marks of the range during planned failovers. Services and checks must not use these marks, and `lvsctl status` does not show them.',
    'Other software is unlikely to use this range (0x4c56 is "LV" in ASCII).',
    '0x4c570000/16',
  ),
  sysctl: defaulted(
    named(vsSysctl, textOrNumber),
    '{}',
    'Sysctls under net.ipv4.vs, written without that prefix. They override the values that lvsctl sets by default: conn_reuse_mode 3 (with DR or TUN), expire_quiescent_template 1, expire_nodest_conn 0 (the agent may set it to 1 while a realserver with weight 0 still has connections), backup_only 0, sloppy_tcp 0 (except during a planned failover) and sync_sock_size 4194304.',
    'lvsctl sets conn_reuse_mode to 3 so that IPVS chooses a realserver again when a client reuses a source port. Otherwise the new connection could go to a drained realserver. lvsctl sets expire_nodest_conn to 0 because, with 1, a single failed check could drop open connections.',
    '{ expire_nodest_conn: 1 }',
  ),
});

interface HostPort {
  readonly host: string;
  readonly port: number | undefined;
}

const mailServer: ValueParser<HostPort> = scalar('a host, or host:port', { type: 'string' }, (raw) => {
  const [, ipv6Host, otherHost, portText] =
    /^(?:\[([0-9a-fA-F:.]+)\]|([A-Za-z0-9._-]+))(?::(\d{1,5}))?$/.exec(raw.source) ?? [];
  const host = ipv6Host ?? otherHost;
  if (host === undefined || Number(portText ?? 1) > 65535 || Number(portText ?? 1) === 0) return undefined;
  return { host, port: portText === undefined ? undefined : Number(portText) };
});

const mailbox = text('an email address', /^[^\s@<>]+@[^\s@<>]+$/);
const headerName = text('a header name', /^[A-Za-z0-9!#$%&'*+.^_`|~-]+$/);

const smtp = record('mail server settings', {
  server: required(
    mailServer,
    'The host and port of the mail server. The default port depends on `tls`: 465 for `required`, 587 for `starttls` and 25 for `none`.',
    '"mail.example.com:587"',
  ),
  from: required(mailbox, 'The sender address of alert emails.', 'lvs@example.com'),
  to: required(list(mailbox, 1), 'The recipients of alert emails.', '[ops@example.com]'),
  helo: optional(
    text('a host name', /^[A-Za-z0-9.[\]:-]+$/),
    "the director's name",
    'The host name to send in the SMTP HELO command.',
    'lb.example.com',
  ),
  tls: defaulted(
    oneOf('required', 'starttls', 'none'),
    'starttls',
    'How the SMTP connection is encrypted. `required` uses TLS from the start, `starttls` upgrades the connection before sending anything, and `none` uses plain text. With `required` or `starttls`, no mail is sent unless TLS works and the system trusts the certificate.',
    'Most mail servers offer STARTTLS for mail submission.',
    'required',
  ),
  user: optional(text('a user', /./), 'no authentication', 'The user name for SMTP authentication.', 'lvs'),
  password: optional(secret, 'none', 'The password for SMTP authentication.', '"${cmd:pass show lvs/smtp}"'),
  timeout: defaulted(
    duration({ min: '1s', max: '10m' }),
    '30s',
    'The time limit for sending one email.',
    'Some mail servers delay their greeting on purpose.',
    '10s',
  ),
});

const webhook = record('{ url, headers }', {
  url: required(
    text('an http or https URL', /^https?:\/\/\S+$/),
    'The URL that receives each alert as a JSON POST request: { schema: 1, id, at, cluster, director, kind, name, service, from, to, cause, late, message }. Any 2xx response within 10s counts as delivered. Redirects are not followed.',
    '"https://alerts.example.com/hook"',
  ),
  headers: defaulted(
    named(headerName, secret),
    '{}',
    'Additional HTTP headers for the webhook. Their values are treated as secrets.',
    'Many webhooks need no headers, because their token is part of the URL.',
    '{ authorization: "${env:HOOK_TOKEN}" }',
  ),
});

export const alerts = record('{ smtp, webhook }', {
  smtp: optional(
    smtp,
    'no email alerts',
    'Sends alerts by email. A burst of alerts is combined into one email, and at most one email is sent per minute. Failed deliveries are retried for three days.',
    '{ server: "mail.example.com:587", from: lvs@example.com, to: [ops@example.com] }',
  ),
  webhook: optional(
    webhook,
    'none',
    'Sends each alert as one HTTP request. Failed deliveries are retried for three days.',
    '{ url: "https://alerts.example.com/hook" }',
  ),
});

export const dns = mapped(
  named(text('a domain name', /^[A-Za-z0-9*_][A-Za-z0-9._*-]{0,252}$/), list(address, 1)),
  (entries) => entries,
);

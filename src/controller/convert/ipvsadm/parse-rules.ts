/** Parses IPVS rules in the format of `ipvsadm -Sn` and `ipvsadm -R` (ipvsadm(8)). */
import { type Address, formatEndpoint, parseAddress } from '../../../model/address.ts';
import { INPUT_LIMITS } from '../../../model/input-limits.ts';
import type { Origin } from '../editable-yaml-tree.ts';

export type IpvsListener =
  | { readonly protocol: 'tcp' | 'udp' | 'sctp'; readonly address: Address; readonly port: number }
  | { readonly mark: number; readonly isV6: boolean };

export interface IpvsService {
  readonly at: Origin;
  readonly listener: IpvsListener;
  readonly scheduler: string;
  /** The scheduler flags, sorted, such as `sh-fallback`. */
  readonly flags: readonly string[];
  readonly persistenceSeconds: number | null;
  /** The persistence netmask or IPv6 prefix length, or null for single addresses. */
  readonly netmask: string | null;
  readonly engine: string | null;
  readonly onePacket: boolean;
  readonly destinations: readonly IpvsDestination[];
}

/** The numbers of a realserver that ipvsadm leaves out if they are 0: stored name, short and long option, and title. */
export const LIMITS = [
  ['upperThreshold', '-x', '--u-threshold', 'the upper threshold'],
  ['lowerThreshold', '-y', '--l-threshold', 'the lower threshold'],
] as const;
type Limits = Readonly<Record<(typeof LIMITS)[number][0], number>>;

export interface IpvsDestination extends Limits {
  readonly at: Origin;
  readonly address: Address;
  /** The port, or null unless the mode is NAT. The other modes do not change the port of a packet. */
  readonly port: number | null;
  readonly mode: 'dr' | 'nat' | 'tun';
  /** The tunnel settings in keepalived's words, such as `type gue port 6080 csum`. Empty for IPIP. */
  readonly tunnel: string;
  readonly weight: number;
}

export interface ParsedRules {
  readonly services: readonly IpvsService[];
  readonly errors: readonly { readonly at: Origin; readonly rule: string; readonly reason: string }[];
}

/** Whether the text consists of ipvsadm rules, judging by its first line that is not a comment. */
export function isIpvsadmRules(text: string): boolean {
  return /^(?:ipvsadm\s+)?(?:-[AaC]|--add-service|--add-server|--clear)(?:\s|$)/.test(splitRules(text)[0]?.rule ?? '');
}

/** Identifies a service within a table, such as `tcp 10.0.0.1:80` or `fwmark 6`. */
export function formatListener(listener: IpvsListener): string {
  if ('mark' in listener) return `fwmark ${listener.mark}${listener.isV6 ? ' (IPv6)' : ''}`;
  return `${listener.protocol} ${formatEndpoint(listener.address, listener.port)}`;
}

/** Identifies a destination within a service. */
export function formatDestination({ address, port }: IpvsDestination): string {
  return port === null ? address : formatEndpoint(address, port);
}

export function parseIpvsadmRules(file: string, text: string): ParsedRules {
  const services: ServiceTable = new Map();
  const errors: ParsedRules['errors'][number][] = [];
  for (const { line, rule } of splitRules(text)) {
    if (errors.length > INPUT_LIMITS.problems) break;
    const at = { file, line };
    try {
      applyRule(services, parseOptions(rule), at);
    } catch (error) {
      if (!(error instanceof RuleError)) throw error;
      errors.push({ at, rule, reason: error.message });
    }
  }
  return { services: [...services.values()], errors };
}

class RuleError extends Error {}

type ServiceTable = Map<string, IpvsService & { readonly destinations: IpvsDestination[] }>;
/** Maps the long name of each option of a rule to its value. The value of a switch is empty. */
type Options = ReadonlyMap<string, string>;

function splitRules(text: string): { readonly line: number; readonly rule: string }[] {
  const lines = text.split(/\r\n?|\n/).map((raw, index) => ({ line: index + 1, rule: raw.replace(/#.*/s, '').trim() }));
  return lines.filter(({ rule }) => rule !== '');
}

const LONG_NAMES: ReadonlyMap<string, string> = new Map([
  ['-A', '--add-service'],
  ['-a', '--add-server'],
  ['-C', '--clear'],
  ['-t', '--tcp-service'],
  ['-u', '--udp-service'],
  ['-f', '--fwmark-service'],
  ['-6', '--ipv6'],
  ['-s', '--scheduler'],
  ['-b', '--sched-flags'],
  ['-p', '--persistent'],
  ['-M', '--netmask'],
  ['-o', '--ops'],
  ['-r', '--real-server'],
  ['-g', '--gatewaying'],
  ['-i', '--ipip'],
  ['-m', '--masquerading'],
  ['-w', '--weight'],
  ...LIMITS.map(([, short, long]) => [short, long] as const),
]);
const LONG_ONLY = ['--sctp-service', '--pe', '--tun-type', '--tun-port', '--tun-nocsum', '--tun-csum', '--tun-remcsum'];
const KNOWN_OPTIONS: ReadonlySet<string> = new Set([...LONG_NAMES.values(), ...LONG_ONLY]);
const SWITCH = /^--(add-serv.*|clear|ipv6|ops|gatewaying|ipip|masquerading|tun-.*csum)$/;

function parseOptions(rule: string): Options {
  const words = rule.replace(/^ipvsadm\s+/, '').split(/[\s=]+/);
  const options = new Map<string, string>();
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? '';
    const name = LONG_NAMES.get(word) ?? word;
    if (!KNOWN_OPTIONS.has(name)) throw new RuleError(`unexpected ${word}; save the rules with ipvsadm -Sn`);
    const hasValue = !SWITCH.test(name) && !(words[index + 1] ?? '-').startsWith('-');
    if (!hasValue && !SWITCH.test(name) && name !== '--persistent') throw new RuleError(`${word} needs a value`);
    options.set(name, hasValue ? (words[++index] ?? '') : '');
  }
  return options;
}

function applyRule(services: ServiceTable, options: Options, at: Origin): void {
  if (options.has('--clear')) {
    services.clear();
    return;
  }
  rejectMisplacedOptions(options);
  const listener = parseListener(options);
  const key = formatListener(listener);
  const service = services.get(key);
  if (options.has('--add-service')) {
    if (service !== undefined) throw new RuleError(`line ${service.at.line} already adds this service`);
    services.set(key, { ...parseService(options, listener, at), destinations: [] });
    return;
  }
  if (!options.has('--add-server')) throw new RuleError('expected -A or -a');
  if (service === undefined) throw new RuleError(`no earlier rule adds the service ${key} with -A`);
  service.destinations.push(parseDestination(options, listener, at));
}

const SERVICE_OPTION = /^--(scheduler|sched-flags|persistent|netmask|pe|ops)$/;
const SERVER_OPTION = /^--(add-server|real-server|gatewaying|ipip|masquerading|weight|.-threshold|tun-.*)$/;

function rejectMisplacedOptions(options: Options): void {
  const [command, foreign] = options.has('--add-service') ? ['-A', SERVER_OPTION] : ['-a', SERVICE_OPTION];
  const misplaced = [...options.keys()].find((name) => foreign.test(name));
  if (misplaced !== undefined) throw new RuleError(`${misplaced} is not valid with ${command}`);
}

function parseListener(options: Options): IpvsListener {
  const mark = parseCount(options, '--fwmark-service');
  if (mark !== undefined) return { mark, isV6: options.has('--ipv6') };
  for (const protocol of ['tcp', 'udp', 'sctp'] as const) {
    const text = options.get(`--${protocol}-service`);
    if (text === undefined) continue;
    const { address, port = 0 } = parseEndpoint(text);
    return { protocol, address, port };
  }
  throw new RuleError('expected a service: -t, -u, --sctp-service or -f');
}

/** The timeout that `-p` sets without a value. The manual page says 300, but ipvsadm uses 360. */
const DEFAULT_PERSISTENCE_SECONDS = 360;
/** ipvsadm accepts these numbers for the flags of the sh and mh schedulers. */
const FLAG_NAMES: ReadonlyMap<string, string> = new Map(Object.entries({ 'flag-1': 'fallback', 'flag-2': 'port' }));

function parseService(options: Options, listener: IpvsListener, at: Origin): Omit<IpvsService, 'destinations'> {
  const scheduler = options.get('--scheduler') ?? 'wlc';
  const flags = (options.get('--sched-flags')?.split(',') ?? []).map((flag) =>
    /^[sm]h$/.test(scheduler) && FLAG_NAMES.has(flag) ? `${scheduler}-${FLAG_NAMES.get(flag)}` : flag,
  );
  const seconds =
    options.get('--persistent') === '' ? DEFAULT_PERSISTENCE_SECONDS : parseCount(options, '--persistent');
  const netmask = options.get('--netmask');
  const isHostMask = netmask === undefined || netmask === '255.255.255.255' || netmask === '128';
  return {
    at,
    listener,
    scheduler,
    flags: flags.sort(),
    persistenceSeconds: seconds ?? null,
    netmask: isHostMask || seconds === undefined ? null : netmask,
    engine: options.get('--pe') ?? null,
    onePacket: options.has('--ops'),
  };
}

function parseDestination(options: Options, listener: IpvsListener, at: Origin): IpvsDestination {
  const text = options.get('--real-server');
  if (text === undefined) throw new RuleError('expected a realserver: -r ADDRESS');
  const { address, port = 'port' in listener ? listener.port : 0 } = parseEndpoint(text);
  const mode = options.has('--masquerading') ? 'nat' : options.has('--ipip') ? 'tun' : 'dr';
  return {
    at,
    address,
    port: mode === 'nat' ? port : null,
    mode,
    tunnel: describeTunnel(options),
    weight: parseCount(options, '--weight') ?? 1,
    ...(Object.fromEntries(LIMITS.map(([name, , long]) => [name, parseCount(options, long) ?? 0])) as Limits),
  };
}

function describeTunnel(options: Options): string {
  const type = options.get('--tun-type') ?? 'ipip';
  if (type === 'ipip') return '';
  const port = parseCount(options, '--tun-port');
  const checksum = ['csum', 'remcsum'].find((name) => options.has(`--tun-${name}`)) ?? 'nocsum';
  return `type ${type}${port === undefined ? '' : ` port ${port}`} ${checksum}`;
}

function parseEndpoint(text: string): { readonly address: Address; readonly port?: number } {
  const whole = parseAddress(text);
  if (whole !== undefined) return { address: whole };
  const [, host = '', word] = /^\[?(.*?)\]?(?::([\w-]+))?$/.exec(text) ?? [];
  const address = parseAddress(host);
  const port = word === undefined || /^\d+$/.test(word) ? word : PORT_NAMES.get(word);
  if (address === undefined || Number(port) > 65_535 || (word !== undefined && port === undefined))
    throw new RuleError(`${text} is not a numeric address and port; save the rules with ipvsadm -Sn`);
  return port === undefined ? { address } : { address, port: Number(port) };
}

/** Without -n, ipvsadm prints the names from /etc/services. These are the usual ones of Debian and RHEL. */
const PORT_NAMES = new Map(
  `ftp-data:20 ftp:21 ssh:22 telnet:23 smtp:25 domain:53 tftp:69 http:80 www:80 kerberos:88 pop3:110 ntp:123 imap:143
  imap2:143 snmp:161 ldap:389 https:443 microsoft-ds:445 submissions:465 urd:465 smtps:465 syslog:514 rtsp:554
  submission:587 ldaps:636 rsync:873 ftps:990 imaps:993 pop3s:995 socks:1080 openvpn:1194 ms-sql-s:1433 radius:1812
  radius-acct:1813 mqtt:1883 nfs:2049 squid:3128 mysql:3306 ms-wbt-server:3389 sip:5060 xmpp-client:5222 postgres:5432
  postgresql:5432 amqp:5672 redis:6379 sun-sr-https:6443 webcache:8080 pcsync-https:8443 memcache:11211`
    .split(/\s+/)
    .map((pair) => pair.split(':') as [string, string]),
);

function parseCount(options: Options, name: string): number | undefined {
  const text = options.get(name);
  if (text === undefined) return undefined;
  if (!/^\d{1,10}$/.test(text)) throw new RuleError(`expected a number after ${name}, but found ${text}`);
  return Number(text);
}

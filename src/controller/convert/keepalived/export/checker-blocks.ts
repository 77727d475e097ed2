/** A check as the checker of a `real_server`. */
import type { CheckConfig, CheckTiming, HttpExpectation } from '../../../../model/config/virtual-service.ts';
import { seconds, type Written, when, word } from './conf-syntax.ts';
import type { Telling } from './unsupported-settings.ts';

/** Timing that stands in the virtual_server, which its checkers inherit. */
export function timingLines(timing: CheckTiming, inherited: CheckTiming | null = null): string[] {
  const lines = (one: CheckTiming) => [
    `delay_loop ${seconds(one.intervalMs)}`,
    `connect_timeout ${seconds(one.timeoutMs)}`,
    `retry ${one.retries}`,
    `delay_before_retry ${seconds(one.retryDelayMs)}`,
    `warmup ${seconds(one.warmupMs)}`,
  ];
  const known = inherited === null ? [] : lines(inherited);
  return lines(timing).filter((line) => !known.includes(line));
}

export interface Around {
  readonly timing: CheckTiming;
  /** Where a checker connects unless it says otherwise. */
  readonly port: number;
  /** `services.http.checks` */
  readonly path: string;
}

/** None for what keepalived cannot check. */
export function checkerBlock(check: CheckConfig, around: Around, telling: Telling): readonly Written[] {
  const { path } = around;
  telling.sayIf(check.target.via === 'vip', path, 'via: vip: keepalived asks the RIP, whatever clients get');
  telling.sayIf(check.timing.rise > USUAL_RISE, path, 'rise: keepalived takes a realserver back after one success');
  const lines = [...placeLines(check, around), ...timingLines(check.timing, around.timing)];
  switch (check.kind) {
    case 'tcp':
      return [['TCP_CHECK', lines]];
    case 'ping':
      return [['PING_CHECK', lines]];
    case 'http':
      tellHttp(check, path, telling);
      return [['HTTP_GET', [['url', urlLines(check)], ...lines]]];
    case 'https':
      tellHttp(check, path, telling);
      telling.sayIf(check.verify, path, 'keepalived looks at no certificate');
      telling.sayIf(check.expiresWithinMs !== null, path, 'expires_within: keepalived looks at no certificate');
      return [['SSL_GET', [['url', urlLines(check)], ...when(check.sni !== null, 'enable_sni'), ...lines]]];
    case 'smtp':
      return [['SMTP_CHECK', [...when(check.helo !== null, `helo_name ${word(check.helo ?? '')}`), ...lines]]];
    case 'dns':
      telling.sayIf(check.expect !== null, path, 'expect: keepalived does not look at what a DNS server answers');
      return [['DNS_CHECK', [`type ${check.type}`, `name ${word(check.name)}`, ...lines]]];
    case 'udp':
      return [
        ['UDP_CHECK', [`payload ${check.sendHex}`, `require_reply ${check.expectHex ?? ''}`.trimEnd(), ...lines]],
      ];
    case 'script':
      return scriptBlock(check, path, telling);
    case 'file':
      telling.say(path, `file ${check.path}: a file counts by the number in it in keepalived (FILE_CHECK)`);
      return [];
  }
}

/** The default: keepalived's one success is told in the manual, not with every check. */
const USUAL_RISE = 2;

function scriptBlock(
  check: Extract<CheckConfig, { kind: 'script' }>,
  path: string,
  telling: Telling,
): readonly Written[] {
  const command = telling.command('misc_path', check.run, null, path);
  const lines = [
    ...command,
    `misc_timeout ${seconds(check.timing.timeoutMs)}`,
    ...when(check.setsWeight, 'misc_dynamic'),
    `user ${word(check.user)}`,
  ];
  return command.length === 0 ? [] : [['MISC_CHECK', lines]];
}

function placeLines({ kind, target }: CheckConfig, { port }: Around): string[] {
  const own = kind !== 'ping' && target.port !== null && target.port !== port;
  return [
    ...(target.address === null ? [] : [`connect_ip ${target.address}`]),
    ...(own ? [`connect_port ${target.port}`] : []),
    ...(target.from?.address == null ? [] : [`bindto ${target.from.address}`]),
    ...(target.from == null || target.from.port === 0 ? [] : [`bind_port ${target.from.port}`]),
    ...(target.mark === null ? [] : [`fwmark ${target.mark}`]),
  ];
}

function urlLines({ path, status, md5, body, host }: HttpExpectation): string[] {
  const ranges = status.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`));
  return [
    `path ${word(path)}`,
    `status_code ${ranges.join(' ')}`,
    ...(host === null ? [] : [`virtualhost ${word(host)}`]),
    ...(md5 === null ? [] : [`digest ${md5}`]),
    ...(body === null ? [] : [`regex ${word(body)}`]),
  ];
}

function tellHttp({ method, headers, sha256 }: HttpExpectation, path: string, telling: Telling): void {
  telling.sayIf(method !== 'GET', path, `method: ${method}: keepalived asks by GET`);
  telling.sayIf(Object.keys(headers).length > 0, path, 'headers: keepalived sends none of its user');
  telling.sayIf(sha256 !== null, path, 'sha256: keepalived knows MD5 only');
}

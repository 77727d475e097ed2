/** Exports a health check as a checker block of a keepalived `real_server`. */
import type { CheckConfig, CheckTiming, HttpExpectation } from '../../../../model/config/health-check.ts';
import { type ConfNode, formatSeconds, includeIf, quoteWord } from './conf-syntax.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/**
 * Builds the timing lines of a checker, such as `delay_loop`. Omits the lines that the checker inherits from its
 * virtual_server.
 */
export function buildTimingLines(timing: CheckTiming, inherited: CheckTiming | null = null): string[] {
  const lines = (checkTiming: CheckTiming) => [
    `delay_loop ${formatSeconds(checkTiming.intervalMs)}`,
    `connect_timeout ${formatSeconds(checkTiming.timeoutMs)}`,
    `retry ${checkTiming.retries}`,
    `delay_before_retry ${formatSeconds(checkTiming.retryDelayMs)}`,
    `warmup ${formatSeconds(checkTiming.warmupMs)}`,
  ];
  const known = inherited === null ? [] : lines(inherited);
  return lines(timing).filter((line) => !known.includes(line));
}

export interface CheckerContext {
  readonly timing: CheckTiming;
  /** The port that the keepalived checker connects to by default. */
  readonly port: number;
  /** The topology key to name when a setting cannot be exported, such as `services.http.checks`. */
  readonly path: string;
}

/**
 * Builds the keepalived checker block for a health check. Returns an empty list if keepalived has no equivalent
 * checker.
 */
export function buildCheckerBlock(
  check: CheckConfig,
  context: CheckerContext,
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  const { path } = context;
  unsupported.addIf(
    check.target.via === 'vip',
    path,
    "via: vip is not supported; keepalived probes the realserver's own address",
  );
  unsupported.addIf(
    check.timing.rise > DEFAULT_RISE,
    path,
    'rise is not supported; keepalived marks a realserver up after one successful check',
  );
  const lines = [...buildTargetLines(check, context), ...buildTimingLines(check.timing, context.timing)];
  switch (check.kind) {
    case 'tcp':
      return [['TCP_CHECK', lines]];
    case 'ping':
      return [['PING_CHECK', lines]];
    case 'http':
      reportHttpOptions(check, path, unsupported);
      return [['HTTP_GET', [['url', buildUrlLines(check)], ...lines]]];
    case 'https':
      reportHttpOptions(check, path, unsupported);
      unsupported.addIf(check.verify, path, 'verify is not supported; keepalived does not verify certificates');
      unsupported.addIf(
        check.expiresWithinMs !== null,
        path,
        'expires_within is not supported; keepalived does not check certificates',
      );
      return [['SSL_GET', [['url', buildUrlLines(check)], ...includeIf(check.sni !== null, 'enable_sni'), ...lines]]];
    case 'smtp':
      return [
        ['SMTP_CHECK', [...includeIf(check.helo !== null, `helo_name ${quoteWord(check.helo ?? '')}`), ...lines]],
      ];
    case 'dns':
      unsupported.addIf(
        check.expect !== null,
        path,
        'expect is not supported; keepalived does not check the content of DNS responses',
      );
      return [['DNS_CHECK', [`type ${check.type}`, `name ${quoteWord(check.name)}`, ...lines]]];
    case 'udp': {
      const reply = includeIf(check.expectHex !== null, `require_reply ${check.expectHex}`);
      return [['UDP_CHECK', [`payload ${check.sendHex}`, ...reply, ...lines]]];
    }
    case 'script':
      return buildMiscCheckBlock(check, path, unsupported);
    case 'file':
      unsupported.add(
        path,
        `the file check of ${check.path} is not exported; keepalived's FILE_CHECK reads a number from the file instead of testing that it exists`,
      );
      return [];
  }
}

/**
 * lvsctl's default for `rise`, the number of successful checks that make a realserver healthy. keepalived has no such
 * setting and always uses 1. The export does not warn about checks with this default value, because the manual already
 * documents the difference.
 */
const DEFAULT_RISE = 2;

function buildMiscCheckBlock(
  check: Extract<CheckConfig, { kind: 'script' }>,
  path: string,
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  const command = unsupported.formatCommand('misc_path', check.run, null, path);
  const lines = [
    ...command,
    `misc_timeout ${formatSeconds(check.timing.timeoutMs)}`,
    ...includeIf(check.setsWeight, 'misc_dynamic'),
    `user ${quoteWord(check.user)}`,
  ];
  return command.length === 0 ? [] : [['MISC_CHECK', lines]];
}

function buildTargetLines({ kind, target }: CheckConfig, { port }: CheckerContext): string[] {
  const hasOwnPort = kind !== 'ping' && target.port !== null && target.port !== port;
  return [
    ...(target.address === null ? [] : [`connect_ip ${target.address}`]),
    ...(hasOwnPort ? [`connect_port ${target.port}`] : []),
    ...(target.from?.address == null ? [] : [`bindto ${target.from.address}`]),
    ...(target.from == null || target.from.port === 0 ? [] : [`bind_port ${target.from.port}`]),
    ...(target.mark === null ? [] : [`fwmark ${target.mark}`]),
  ];
}

function buildUrlLines({ path, status, md5, body, host }: HttpExpectation): string[] {
  const ranges = status.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`));
  return [
    `path ${quoteWord(path)}`,
    `status_code ${ranges.join(' ')}`,
    ...(host === null ? [] : [`virtualhost ${quoteWord(host)}`]),
    ...(md5 === null ? [] : [`digest ${md5}`]),
    ...(body === null ? [] : [`regex ${quoteWord(body)}`]),
  ];
}

function reportHttpOptions(
  { method, headers, sha256 }: HttpExpectation,
  path: string,
  unsupported: UnsupportedSettings,
): void {
  unsupported.addIf(method !== 'GET', path, `method: ${method} is not supported; keepalived always uses GET`);
  unsupported.addIf(
    Object.keys(headers).length > 0,
    path,
    'headers is not supported; keepalived sends no custom headers',
  );
  unsupported.addIf(sha256 !== null, path, 'sha256 is not supported; keepalived supports only MD5 digests');
}

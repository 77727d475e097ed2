/** Exports a health check as a checker block of a keepalived `real_server`. */

import { acceptsSilence } from '../../../../model/config/check-kinds.ts';
import type { CheckConfig, CheckTiming } from '../../../../model/config/health-check.ts';
import { MAX_DATAGRAM_BYTES } from '../../../../model/config/schema/udp-check.ts';
import { type ConfNode, formatSeconds, includeIf } from './conf-syntax.ts';
import { buildHttpLines } from './http-checker.ts';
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
  // keepalived accepts `retry 0` only in a checker.
  const known = inherited === null ? [NO_RETRY] : lines(inherited).filter((line) => line !== NO_RETRY);
  return lines(timing).filter((line) => !known.includes(line));
}

const NO_RETRY = 'retry 0';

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
  const own = buildKindLines(check, path, unsupported);
  if (own === null) return [];
  const [keyword, lines] = own;
  const timing = buildTimingLines(check.timing, context.timing);
  // A script has no connection, and its timeout is misc_timeout.
  const common =
    check.kind === 'script'
      ? timing.filter((line) => !line.startsWith('connect_timeout'))
      : [...buildTargetLines(check, context), ...timing];
  return [[keyword, [...lines, ...common]]];
}

type CheckOfKind<Kind> = Extract<CheckConfig, { kind: Kind }>;
/** The keyword of a checker and the lines that only this kind has, or null if the check cannot be exported. */
type KindLines = readonly [keyword: string, lines: readonly ConfNode[]] | null;

function buildKindLines(check: CheckConfig, path: string, unsupported: UnsupportedSettings): KindLines {
  switch (check.kind) {
    case 'tcp':
      unsupported.addIf(
        (check.expect ?? check.tls) !== undefined,
        path,
        "send, expect and tls are not supported; keepalived's TCP_CHECK only connects",
      );
      return ['TCP_CHECK', []];
    case 'ping':
      return ['PING_CHECK', []];
    case 'http':
    case 'https':
      return buildHttpLines(check, path, unsupported);
    case 'smtp':
      return ['SMTP_CHECK', unsupported.formatWord('helo_name', check.helo, path)];
    case 'dns':
      return buildDnsLines(check, path, unsupported);
    case 'udp':
      return buildUdpLines(check, path, unsupported);
    case 'script':
      return buildScriptLines(check, path, unsupported);
    case 'file':
      unsupported.add(
        path,
        `the file check of ${check.path} is not exported; keepalived's FILE_CHECK reads a number from the file instead of testing that it exists`,
      );
      return null;
  }
}

/**
 * lvsctl's default for `rise`, the number of successful checks that make a realserver healthy. keepalived has no such
 * setting and always uses 1. The export does not warn about checks with this default value, because the manual already
 * documents the difference.
 */
const DEFAULT_RISE = 2;

function buildDnsLines(check: CheckOfKind<'dns'>, path: string, unsupported: UnsupportedSettings): KindLines {
  unsupported.addIf(
    check.expect !== null,
    path,
    'expect is not supported; keepalived does not check the content of DNS responses',
  );
  const isKnownType = check.type !== 'PTR' && check.type !== 'SRV';
  unsupported.addIf(!isKnownType, path, `the dns check is not exported; keepalived cannot query ${check.type} records`);
  const [name] = unsupported.formatWord('name', check.name, path);
  return isKnownType && name !== undefined ? ['DNS_CHECK', [`type ${check.type}`, name]] : null;
}

function buildUdpLines(check: CheckOfKind<'udp'>, path: string, unsupported: UnsupportedSettings): KindLines {
  const { sendHex, expectHex } = check;
  if ([sendHex, expectHex ?? ''].some((hex) => /^(?:..)*ff/i.test(hex))) {
    unsupported.add(path, 'the udp check is not exported; keepalived 2.2 rejects the byte 0xff');
    return null;
  }
  const [payload] = unsupported.formatLine('payload', sendHex, path);
  return payload === undefined ? null : ['UDP_CHECK', [payload, ...buildReplyLines(check, path, unsupported)]];
}

function buildReplyLines(check: CheckOfKind<'udp'>, path: string, unsupported: UnsupportedSettings): string[] {
  const { expectHex, minReplyLength, maxReplyLength } = check;
  if (acceptsSilence(check)) return [];
  if (expectHex === null) {
    unsupported.addIf(
      (minReplyLength ?? maxReplyLength) !== undefined,
      path,
      'the reply length is not exported; keepalived checks it only together with `expect`',
    );
    return ['require_reply'];
  }
  // By default, keepalived accepts a reply that ends within the expected bytes, and rejects one of more than 255 bytes.
  return [
    ...unsupported.formatLine('require_reply', expectHex.replaceAll('x', 'X'), path),
    `min_reply_length ${minReplyLength ?? expectHex.length / 2}`,
    `max_reply_length ${maxReplyLength ?? MAX_DATAGRAM_BYTES}`,
  ];
}

function buildScriptLines(check: CheckOfKind<'script'>, path: string, unsupported: UnsupportedSettings): KindLines {
  const [command] = unsupported.formatCommand('misc_path', check.run, null, path);
  if (command === undefined) return null;
  const timeout = unsupported.formatWholeSeconds('misc_timeout', check.timing.timeoutMs, path);
  return [
    'MISC_CHECK',
    [command, timeout, ...includeIf(check.setsWeight, 'misc_dynamic'), `user ${unsupported.formatOwner(check, path)}`],
  ];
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

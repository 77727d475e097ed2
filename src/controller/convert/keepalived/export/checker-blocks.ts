/** Exports a health check as a checker block of a keepalived `real_server`. */

import { encodeRequestTarget } from '../../../../model/config/checks/http.ts';
import type { CheckTiming } from '../../../../model/config/checks/shared-keys.ts';
import { MAX_DATAGRAM_BYTES } from '../../../../model/config/checks/udp.ts';
import { acceptsSilence, type CheckConfig, usesPort } from '../../../../model/config/health-check.ts';
import { CHECK_KEYWORDS, TIMING_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { convertToPcre } from '../pcre-pattern.ts';
import { type ConfNode, includeIf, quoteWithEscapes } from './conf-syntax.ts';
import { createKeyWriter, type KeyWriter } from './key-writer.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/**
 * Builds the timing lines of a checker, such as `delay_loop`. Omits the lines that the checker inherits from its
 * virtual_server.
 */
export function buildTimingLines(
  timing: CheckTiming,
  inherited: CheckTiming | null,
  path: string,
  unsupported: UnsupportedSettings,
): string[] {
  const lines = (stored: CheckTiming): string[] => createKeyWriter(TIMING_KEYWORDS, stored, () => path, unsupported)();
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
  unsupported.addIf(
    check.timing.suspect === true,
    path,
    'suspect is not supported; keepalived sends new connections to a realserver until all retries have failed',
  );
  unsupported.addIf(
    check.role === true,
    path,
    'role is not supported; keepalived treats a realserver without the role as failed',
  );
  const keyword = CHECK_KEYWORDS[check.kind].words;
  const write = createKeyWriter(CHECK_KEYWORDS[check.kind], check, () => path, unsupported);
  const own = buildKindLines(check, path, write, unsupported);
  if (own === null) return [];
  if (keyword === '') {
    unsupported.add(path, `the ${check.kind} check is not exported; keepalived has no such checker`);
    return [];
  }
  const lines = [...own, ...write()];
  const timing = buildTimingLines(check.timing, context.timing, path, unsupported);
  // A script has no connection, and its timeout is misc_timeout.
  const common =
    check.kind === 'script'
      ? timing.filter((line) => !line.startsWith('connect_timeout'))
      : [...buildTargetLines(check, context), ...timing];
  return [[keyword, [...lines, ...common]]];
}

type CheckOfKind<Kind> = Extract<CheckConfig, { kind: Kind }>;
/** The lines that only this kind has, or null if the check cannot be exported. */
type KindLines = readonly ConfNode[] | null;

function buildKindLines(
  check: CheckConfig,
  path: string,
  write: KeyWriter,
  unsupported: UnsupportedSettings,
): KindLines {
  switch (check.kind) {
    case 'tcp':
      unsupported.addIf(
        (check.expect ?? check.tls) !== undefined,
        path,
        "send, expect and tls are not supported; keepalived's TCP_CHECK only connects",
      );
      return [];
    case 'http':
    case 'https':
      return buildHttpLines(check, path, write, unsupported);
    case 'smtp':
      return unsupported.formatWord('helo_name', check.helo, path);
    case 'dns':
      write('expect');
      return buildDnsLines(check, path, unsupported);
    case 'udp':
      return buildUdpLines(check, path, unsupported);
    case 'script':
      return buildScriptLines(check, path, write, unsupported);
    case 'file':
      unsupported.add(
        path,
        `the file check of ${check.path} is not exported; keepalived's FILE_CHECK reads a number from the file instead of testing that it exists`,
      );
      return null;
    default:
      return [];
  }
}

/**
 * lvsctl's default for `rise`, the number of successful checks that make a realserver healthy. keepalived has no such
 * setting and always uses 1. The export does not warn about checks with this default value, because the manual already
 * documents the difference.
 */
const DEFAULT_RISE = 2;

function buildDnsLines(check: CheckOfKind<'dns'>, path: string, unsupported: UnsupportedSettings): KindLines {
  const isKnownType = check.type !== 'PTR' && check.type !== 'SRV';
  unsupported.addIf(!isKnownType, path, `the dns check is not exported; keepalived cannot query ${check.type} records`);
  const [name] = unsupported.formatWord('name', check.name, path);
  return isKnownType && name !== undefined ? [`type ${check.type}`, name] : null;
}

function buildUdpLines(check: CheckOfKind<'udp'>, path: string, unsupported: UnsupportedSettings): KindLines {
  const { sendHex, expectHex } = check;
  if ([sendHex, expectHex ?? ''].some((hex) => /^(?:..)*ff/i.test(hex))) {
    unsupported.add(path, 'the udp check is not exported; keepalived 2.2 rejects the byte 0xff');
    return null;
  }
  const [payload] = unsupported.formatLine('payload', sendHex, path);
  return payload === undefined ? null : [payload, ...buildReplyLines(check, path, unsupported)];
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

function buildScriptLines(
  check: CheckOfKind<'script'>,
  path: string,
  write: KeyWriter,
  unsupported: UnsupportedSettings,
): KindLines {
  const [command] = unsupported.formatCommand('misc_path', check.run, null, path);
  if (command === undefined) return null;
  const timeout = unsupported.formatWholeSeconds('misc_timeout', check.timing.timeoutMs, path);
  return [command, timeout, ...write(), `user ${unsupported.formatOwner(check, path)}`];
}

function buildTargetLines({ kind, target }: CheckConfig, { port }: CheckerContext): string[] {
  const hasOwnPort = usesPort(kind) && target.port !== null && target.port !== port;
  return [
    ...(target.address === null ? [] : [`connect_ip ${target.address}`]),
    ...(hasOwnPort ? [`connect_port ${target.port}`] : []),
    ...(target.from?.address == null ? [] : [`bindto ${target.from.address}`]),
    ...(target.from == null || target.from.port === 0 ? [] : [`bind_port ${target.from.port}`]),
    ...(target.mark === null ? [] : [`fwmark ${target.mark}`]),
  ];
}

/** Returns the lines of the block, or null if the check cannot be exported. */
function buildHttpLines(
  check: Extract<CheckConfig, { kind: 'http' | 'https' }>,
  path: string,
  write: KeyWriter,
  unsupported: UnsupportedSettings,
): readonly ConfNode[] | null {
  unsupported.addIf(
    check.method !== 'GET',
    path,
    `method: ${check.method} is not supported; keepalived always uses GET`,
  );
  write('headers', 'sha256');
  const [pathLine] = unsupported.formatWord('path', encodeRequestTarget(check.path), path);
  if (pathLine === undefined) return null;
  const ranges = check.status.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`));
  const url = [
    pathLine,
    `status_code ${ranges.join(' ')}`,
    ...unsupported.formatWord('virtualhost', check.host, path),
    ...(check.md5 === null ? [] : [`digest ${check.md5}`]),
  ];
  const patterns = [
    buildRegexLines('body', check.body, path, unsupported),
    buildRegexLines('not_body', check.notBody ?? null, path, unsupported),
  ].filter((lines) => lines.length > 0);
  unsupported.addIf(patterns.length > 1, path, '`body` and `not_body` are exported as two requests, one for each');
  const urls = (patterns.length > 0 ? patterns : [[]]).map((lines): ConfNode => ['url', [...url, ...lines]]);
  if (check.kind === 'http') return urls;
  const { verify, sni, host } = check;
  unsupported.addIf(verify, path, 'verify is not supported; keepalived does not verify certificates');
  write('expires_within');
  unsupported.addIf(sni !== null && sni !== host, path, 'sni is not exported; keepalived 2.2 sends the name in `host`');
  return [...urls, ...includeIf(sni !== null, 'enable_sni')];
}

function buildRegexLines(
  key: 'body' | 'not_body',
  source: string | null,
  path: string,
  unsupported: UnsupportedSettings,
): string[] {
  if (source === null) return [];
  const { pattern, untranslatable } = convertToPcre(source);
  if (untranslatable !== undefined) {
    const reason = `${untranslatable} has another meaning in keepalived's regular expressions`;
    unsupported.add(path, `${key} is not exported; ${reason}`);
    return [];
  }
  const lines = unsupported.formatLine('regex', quoteWithEscapes(pattern), path);
  return lines.length > 0 && key === 'not_body' ? [...lines, 'regex_no_match'] : lines;
}

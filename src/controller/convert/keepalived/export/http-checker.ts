/** Exports an HTTP or HTTPS check as the contents of an HTTP_GET or SSL_GET block. */
import type { CheckConfig, HttpExpectation } from '../../../../model/config/health-check.ts';
import { findNegatedPattern } from '../negated-pattern.ts';
import { type ConfNode, includeIf, quoteWithEscapes } from './conf-syntax.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/** Returns the keyword and the lines of the block, or null if the check cannot be exported. */
export function buildHttpLines(
  check: Extract<CheckConfig, { kind: 'http' | 'https' }>,
  path: string,
  unsupported: UnsupportedSettings,
): readonly [keyword: string, lines: readonly ConfNode[]] | null {
  reportHttpOptions(check, path, unsupported);
  const [pathLine] = unsupported.formatWord('path', check.path, path);
  if (pathLine === undefined) return null;
  const ranges = check.status.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`));
  const url = [
    pathLine,
    `status_code ${ranges.join(' ')}`,
    ...unsupported.formatWord('virtualhost', check.host, path),
    ...(check.md5 === null ? [] : [`digest ${check.md5}`]),
    ...(check.body === null ? [] : buildRegexLines(check.body, path, unsupported)),
  ];
  if (check.kind === 'http') return ['HTTP_GET', [['url', url]]];
  const { verify, expiresWithinMs, sni, host } = check;
  unsupported.addIf(verify, path, 'verify is not supported; keepalived does not verify certificates');
  unsupported.addIf(
    expiresWithinMs !== null,
    path,
    'expires_within is not supported; keepalived does not check certificates',
  );
  unsupported.addIf(sni !== null && sni !== host, path, 'sni is not exported; keepalived 2.2 sends the name in `host`');
  return ['SSL_GET', [['url', url], ...includeIf(sni !== null, 'enable_sni')]];
}

/** The syntax that JavaScript has, and that PCRE2 without UTF rejects or reads differently (pcre2pattern(3)). */
const JAVASCRIPT_ONLY = /\\[upPv]|\[\^?\]/;

function buildRegexLines(body: string, path: string, unsupported: UnsupportedSettings): string[] {
  const negated = findNegatedPattern(body);
  const pattern = negated ?? body;
  const [syntax] = JAVASCRIPT_ONLY.exec(pattern.replaceAll(/\\[\\[]/g, '')) ?? [];
  if (syntax !== undefined) {
    unsupported.add(path, `body is not exported; ${syntax} has another meaning in keepalived's regular expressions`);
    return [];
  }
  const lines = unsupported.formatLine('regex', quoteWithEscapes(pattern), path);
  return lines.length === 0 || negated === null ? lines : [...lines, 'regex_no_match'];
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

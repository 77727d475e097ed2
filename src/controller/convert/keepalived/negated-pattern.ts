/** Converts between keepalived's `regex_no_match` and a `body` pattern with the same meaning. */

const PREFIX = '^(?![^]*?(?:';
const SUFFIX = '))';

/** Returns a lookahead that matches if the pattern is found nowhere in the body. */
export function negatePattern(pattern: string): string {
  return `${PREFIX}${pattern}${SUFFIX}`;
}

/** Reverses {@link negatePattern}. Returns null for any other pattern. */
export function findNegatedPattern(body: string): string | null {
  if (!body.startsWith(PREFIX) || !body.endsWith(SUFFIX)) return null;
  const pattern = body.slice(PREFIX.length, -SUFFIX.length);
  try {
    new RegExp(pattern, 'u');
    return pattern;
  } catch {
    return null;
  }
}

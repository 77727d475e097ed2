/** Compiles the regular expressions of HTTP checks in the same way for validation and for the probe. */

/**
 * Prefers the `u` flag, with which "." and character classes match whole code points. That flag rejects escapes such as
 * `\"` and `\:`, which nginx and keepalived accept, so such a pattern is compiled without it.
 * @throws SyntaxError if the pattern is invalid
 */
export function compileBodyPattern(source: string): RegExp {
  try {
    return new RegExp(source, 'u');
  } catch {
    return new RegExp(source);
  }
}

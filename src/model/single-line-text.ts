/** Keeps text from a realserver, a script or a peer on one line, so that it cannot forge log entries. */

/** Replaces each sequence of control characters and Unicode line separators with one space. */
export function toSingleLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ');
}

/** Converts the `authentication { … }` block of a `vrrp_instance`. */

import type { Origin } from '../../editable-yaml-tree.ts';
import { getBlockStatements } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { reportIgnored } from './numbers.ts';
import type { Statement } from './statement-parser.ts';

export interface Authentication {
  readonly at: Origin;
  readonly type: 'PASS' | 'AH';
  /** The password. */
  readonly text: string;
}

/** keepalived truncates a longer password (vrrp_parser.c). */
const PASSWORD_BYTES = 8;

/**
 * Reads all `authentication` blocks of an instance. Returns undefined if keepalived ignores them. The type must be in
 * capital letters, as keepalived requires.
 */
export function parseAuthentication(blocks: readonly Statement[], notes: ImportNotes): Authentication | undefined {
  const at = blocks.at(-1)?.at;
  if (at === undefined) return undefined;
  const settings = new Map<string, string | undefined>();
  for (const line of blocks.flatMap(getBlockStatements)) {
    const [keyword = '', argument = ''] = line.words;
    if (keyword === 'auth_pass' || /^(PASS|AH)$/.test(argument)) settings.set(keyword, argument);
    // The note shows no argument, because that could be a misplaced password.
    else reportIgnored({ ...line, words: [keyword] }, 'it expects PASS or AH in capital letters', notes);
  }
  const type = settings.get('auth_type');
  const password = settings.get('auth_pass');
  if ((type === 'PASS' || type === 'AH') && password)
    return { at, type, text: new TextDecoder().decode(new TextEncoder().encode(password).subarray(0, PASSWORD_BYTES)) };
  notes.add('harmless', at, 'authentication', 'keepalived also ignores it without both auth_type PASS and auth_pass');
  return undefined;
}

/** Returns the authentication that keepalived uses for an instance, or null. */
export function resolveAuthentication(
  authentication: Authentication | undefined,
  { version, isStrict, isSigned }: { readonly version: 2 | 3; readonly isStrict: boolean; readonly isSigned: boolean },
  notes: ImportNotes,
): Authentication | null {
  if (authentication === undefined) return null;
  const { at } = authentication;
  if (isStrict || isSigned || version === 3) {
    const condition = isStrict ? 'in strict mode' : isSigned ? 'with auth_hmac' : 'with VRRP version 3';
    notes.add('harmless', at, 'authentication', `keepalived also ignores it ${condition}`);
    return null;
  }
  return authentication;
}

/**
 * Converts `auth_hmac { key 1 hex:…; active_key 1; mode enforce }` of a `vrrp_instance` (keepalived 2.4.2 and later).
 */

import type { InstanceConfig } from '../../../../model/config/vrrp-instance.ts';
import type { Origin } from '../../editable-yaml-tree.ts';
import { getBlockStatements } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

type Mode = NonNullable<InstanceConfig['hmac']>['mode'];

export interface HmacSettings {
  readonly at: Origin;
  /** The active key in topology syntax: `1 hex:…`. */
  readonly text: string;
  readonly mode: Mode;
}

const MODES: Readonly<Record<string, Mode>> = {
  'receive-only': 'receive',
  permissive: 'permissive',
  enforce: 'enforce',
};

/** Parses an `auth_hmac` block. If the block has no usable key, adds an import note and returns undefined. */
export function parseAuthHmac(statement: Statement, notes: ImportNotes): HmacSettings | undefined {
  const { at } = statement;
  const keys = new Map<string, string>();
  let active: string | undefined;
  let mode: Mode = 'enforce';
  for (const line of getBlockStatements(statement)) {
    const [keyword = '', first = '', second = ''] = line.words;
    if (keyword === 'key') keys.set(first, second);
    else if (keyword === 'active_key') active = first;
    else if (keyword === 'mode' && MODES[first] !== undefined) mode = MODES[first];
    else notes.add('lost', line.at, formatStatement(line), 'not supported by lvsctl');
  }
  const number = active ?? [...keys.keys()][0] ?? '';
  const key = keys.get(number);
  if (key === undefined) {
    notes.add('lost', at, 'auth_hmac { … }', 'the block has no active key');
    return undefined;
  }
  if (keys.size > 1) notes.add('harmless', at, 'auth_hmac { … }', `only the active key (${number}) is imported`);
  return { at, text: `${number} ${toHexKey(key)}`, mode };
}

/**
 * Converts an HMAC passphrase to a key in hex notation. The topology accepts an explicit key ID only with a hex key,
 * and the import must keep keepalived's key ID. For a passphrase, lvsctl would derive its own ID.
 */
function toHexKey(key: string): string {
  if (/^hex:/i.test(key)) return key;
  return `hex:${[...new TextEncoder().encode(key)].map((byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}

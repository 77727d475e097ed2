/** `auth_hmac { key 1 hex:…; active_key 1; mode enforce }` of a `vrrp_instance`, keepalived 2.4.2 and later. */
import type { InstanceConfig } from '../../../../model/config/vrrp-instance.ts';
import { linesOf, textOf } from './block-reader.ts';
import type { At, Notes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';

type Mode = NonNullable<InstanceConfig['hmac']>['mode'];

export interface Signing {
  readonly at: At;
  /** The active key as a topology has it: `1 hex:…`. */
  readonly text: string;
  readonly mode: Mode;
}

const MODES: Readonly<Record<string, Mode>> = {
  'receive-only': 'receive',
  permissive: 'permissive',
  enforce: 'enforce',
};

/** undefined: it has no key that could be used, and that is told. */
export function signingIn(statement: Statement, notes: Notes): Signing | undefined {
  const { at } = statement;
  const keys = new Map<string, string>();
  let active: string | undefined;
  let mode: Mode = 'enforce';
  for (const line of linesOf(statement)) {
    const [keyword = '', first = '', second = ''] = line.words;
    if (keyword === 'key') keys.set(first, second);
    else if (keyword === 'active_key') active = first;
    else if (keyword === 'mode' && MODES[first] !== undefined) mode = MODES[first];
    else notes.say('lost', line.at, textOf(line), 'lvsctl has nothing like it');
  }
  const number = active ?? [...keys.keys()][0] ?? '';
  const key = keys.get(number);
  if (key === undefined) {
    notes.say('lost', at, 'auth_hmac { … }', 'it has no active key');
    return undefined;
  }
  if (keys.size > 1) notes.say('harmless', at, 'auth_hmac { … }', `key ${number} is carried, which is the active one`);
  return { at, text: `${number} ${asHex(key)}`, mode };
}

/** A passphrase has a number of lvsctl's own; only digits can have keepalived's. */
function asHex(key: string): string {
  if (/^hex:/i.test(key)) return key;
  return `hex:${[...new TextEncoder().encode(key)].map((byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}

/** Converts the payload and the reply conditions of a `UDP_CHECK` (check_udp.c). */

import { MAX_DATAGRAM_BYTES } from '../../../../model/config/schema/udp-check.ts';
import { type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { type NumberRule, readInteger } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

export const UDP_KEYWORDS = ['payload', 'require_reply', 'min_reply_length', 'max_reply_length'] as const;

/** The last statement with each keyword. */
export type UdpStatements = Partial<Record<(typeof UDP_KEYWORDS)[number], Statement>>;

/** What keepalived sends without `payload`: "keepalived check - keepalived ch" (layer4.c). */
const DEFAULT_PAYLOAD = '6b656570616c6976656420636865636b202d206b656570616c69766564206368';
const DEFAULT_MAX_REPLY_BYTES = 255;
const LENGTH: NumberRule = { range: [0, 65_535], isStrict: true };

export function buildUdpEntries(found: UdpStatements, at: Origin, notes: ImportNotes): (Entry | null)[] {
  const { payload, require_reply: reply, min_reply_length: minLine, max_reply_length: maxLine } = found;
  const udp = entry('udp', map(entry('hex', parseHex(payload) || DEFAULT_PAYLOAD, payload?.at ?? at)), at);
  const expected = parseHex(reply);
  if (reply === undefined || expected === '') {
    for (const line of [minLine, maxLine].filter((given) => given !== undefined))
      notes.add('harmless', line.at, formatStatement(line), 'keepalived also ignores it without the bytes of a reply');
    return [udp, reply === undefined ? null : entry('require_reply', true, reply.at)];
  }
  return [udp, entry('expect', expected, reply.at), ...buildLengthEntries(found, reply, expected.length / 2, notes)];
}

function buildLengthEntries(
  { min_reply_length: minLine, max_reply_length: maxLine }: UdpStatements,
  reply: Statement,
  expectedBytes: number,
  notes: ImportNotes,
): (Entry | null)[] {
  const min = (minLine && readInteger(minLine, LENGTH, notes)) ?? 0;
  const max = (maxLine && readInteger(maxLine, LENGTH, notes)) ?? DEFAULT_MAX_REPLY_BYTES;
  if (min < expectedBytes) notes.add('decide', reply.at, formatStatement(reply), SHORT_REPLY_REASON);
  return [
    min > expectedBytes ? entry('min_reply_length', min, minLine?.at) : null,
    max < MAX_DATAGRAM_BYTES ? entry('max_reply_length', max, (maxLine ?? reply).at) : null,
  ];
}

const SHORT_REPLY_REASON = 'the reply must contain all of these bytes; keepalived also accepts one that ends earlier';

/** A single digit at the end of a word is a whole byte (read_hex_str in parser.c). */
function parseHex(statement: Statement | undefined): string {
  const bytes = statement?.words.slice(1).flatMap((word) => word.match(/\S{1,2}/g) ?? []) ?? [];
  return bytes.map((byte) => byte.padStart(2, '0')).join('');
}

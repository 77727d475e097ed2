/** Converts the payload and the reply conditions of a `UDP_CHECK` (check_udp.c). */

import { hex } from '../../../../model/config/checks/payload.ts';
import { hexPattern, MAX_DATAGRAM_BYTES } from '../../../../model/config/checks/udp.ts';
import type { NumberRule } from '../../../../model/config/keywords/keyword-row.ts';
import type { ValueParser } from '../../../../model/config/parser/combinators.ts';
import { type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { readInteger } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { isAccepted } from './text-values.ts';

export const UDP_KEYWORDS = ['payload', 'require_reply', 'min_reply_length', 'max_reply_length'] as const;

export type UdpStatements = Partial<Record<(typeof UDP_KEYWORDS)[number], Statement>>;

/** What keepalived sends without `payload`: "keepalived check - keepalived ch" (layer4.c). */
const DEFAULT_PAYLOAD = '6b656570616c6976656420636865636b202d206b656570616c69766564206368';
const DEFAULT_MAX_REPLY_BYTES = 255;
const LENGTH: NumberRule = { range: [0, 65_535], isStrict: true };
const MIN_LENGTH: NumberRule = { ...LENGTH, supported: [0, MAX_DATAGRAM_BYTES] };

export function buildUdpEntries(found: UdpStatements, at: Origin, notes: ImportNotes): (Entry | null)[] {
  const { payload, require_reply: reply, min_reply_length: minLine, max_reply_length: maxLine } = found;
  const udp = entry('udp', map(entry('hex', parseHex(payload, hex, notes) || DEFAULT_PAYLOAD, payload?.at ?? at)), at);
  const expected = parseHex(reply, hexPattern, notes);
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
  const min = (minLine && readInteger(minLine, MIN_LENGTH, notes)) ?? 0;
  const max = (maxLine && readInteger(maxLine, LENGTH, notes)) ?? DEFAULT_MAX_REPLY_BYTES;
  if (min < expectedBytes) notes.add('decide', reply.at, formatStatement(reply), SHORT_REPLY_REASON);
  const minEntry = min > expectedBytes ? entry('min_reply_length', min, minLine?.at) : null;
  const shortest = Math.max(min, expectedBytes);
  if (max >= shortest)
    return [minEntry, max < MAX_DATAGRAM_BYTES ? entry('max_reply_length', max, (maxLine ?? reply).at) : null];
  const line = maxLine ?? minLine ?? reply;
  const reason = `no reply could pass, because it needs at least ${shortest} ${shortest === 1 ? 'byte' : 'bytes'}, but the maximum length is ${max}; the topology has no maximum`;
  notes.add('lost', line.at, formatStatement(line), reason);
  return [minEntry];
}

const SHORT_REPLY_REASON = 'the reply must contain all of these bytes; keepalived also accepts one that ends earlier';

/**
 * A single digit at the end of a word is a whole byte (read_hex_str in parser.c). Returns an empty text if there are no
 * valid bytes.
 */
function parseHex(statement: Statement | undefined, parser: ValueParser<string>, notes: ImportNotes): string {
  if (statement === undefined || statement.text === 'require_reply') return '';
  const pairs = statement.words.slice(1).flatMap((word) => word.match(/\S{1,2}/g) ?? []);
  const bytes = pairs.map((pair) => pair.padStart(2, '0'));
  if (bytes.length === 0 || !bytes.every((byte) => isAccepted(parser, byte))) {
    notes.add(
      'decide',
      statement.at,
      formatStatement(statement),
      'keepalived also uses no bytes from this line, because it expects hex digits',
    );
    return '';
  }
  if (isAccepted(parser, bytes.join(''))) return bytes.join('');
  notes.add('lost', statement.at, formatStatement(statement), `lvsctl expects ${parser.expected}`);
  return '';
}

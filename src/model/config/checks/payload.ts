/** Parsers for the data that TCP and UDP checks send and expect. */
import { matching } from '../field-schemas.ts';
import type { Keys, RecordParser } from '../parser/record.ts';
import { text } from '../parser/scalars.ts';
import type { Raw } from '../parser/yaml-node-tree.ts';

export const hex = text('up to 1000 bytes as pairs of hexadecimal digits', /^(?:[0-9a-fA-F]{2}){1,1000}$/);
export const hexSchema = matching((value) => /^(?:[0-9a-f]{2}){1,4000}$/i.test(value), 'bytes in hexadecimal digits');
export const payload = text('text of up to 1000 characters', /^[\s\S]{1,1000}$/);

/**
 * Creates a parser for a check whose `expect` is written in the same notation as its payload.
 * @param isHex - whether the check gives its payload as { hex: … }
 */
export function selectByNotation<K extends Keys>(
  isHex: (raw: Raw) => boolean,
  hexCheck: RecordParser<K>,
  textCheck: RecordParser<K>,
): RecordParser<K> {
  return {
    ...textCheck,
    json: { anyOf: [hexCheck.json, textCheck.json] },
    children: [...textCheck.children, ...hexCheck.children],
    parse: (raw, findings) => (isHex(raw) ? hexCheck : textCheck).parse(raw, findings),
  };
}

/** Packs a set of similar short texts, such as the VIPs of one site, into a few bytes each (see peer-message.ts). */
import { MalformedError, Reader, Writer } from './byte-cursor.ts';

/** @param texts - ASCII, with at most 255 characters each */
export function packTexts(texts: readonly string[]): Uint8Array {
  const writer = new Writer(4 * texts.length);
  let previous = '';
  for (const text of texts.toSorted()) {
    let shared = 0;
    while (shared < text.length && text[shared] === previous[shared]) shared++;
    writer.u8(shared).u8(text.length - shared);
    for (let at = shared; at < text.length; at++) writer.u8(text.charCodeAt(at));
    previous = text;
  }
  return writer.done();
}

/**
 * Returns the texts in sorted order.
 * @throws MalformedError
 */
export function unpackTexts(bytes: Uint8Array): string[] {
  const reader = new Reader(bytes);
  const texts: string[] = [];
  while (reader.remaining > 0) {
    const [previous, shared] = [texts.at(-1) ?? '', reader.u8()];
    if (shared > previous.length) throw new MalformedError('a packed list refers to characters that do not exist');
    texts.push(previous.slice(0, shared) + String.fromCharCode(...reader.bytes(reader.u8())));
  }
  return texts;
}

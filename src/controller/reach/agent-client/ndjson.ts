/** Splits a byte stream into NDJSON lines. Empty lines are keep-alives. */

import { formatByteLimit, INPUT_LIMITS } from '../../../model/input-limits.ts';

export async function* splitLines(
  chunks: AsyncIterable<Buffer>,
  maxBytes: number = INPUT_LIMITS.hostOutputBytes,
): AsyncGenerator<string, void, undefined> {
  let parts: Buffer[] = [];
  let pendingBytes = 0;
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf(0x0a); end !== -1; end = chunk.indexOf(0x0a, start)) {
      const line = Buffer.concat([...parts, chunk.subarray(start, end)])
        .toString('utf8')
        .trim();
      parts = [];
      pendingBytes = 0;
      start = end + 1;
      if (line !== '') yield line;
    }
    parts.push(chunk.subarray(start));
    pendingBytes += chunk.length - start;
    if (pendingBytes > maxBytes)
      throw new RangeError(`a line is longer than ${formatByteLimit(maxBytes)}, which is the limit`);
  }
  const last = Buffer.concat(parts).toString('utf8').trim();
  if (last !== '') yield last;
}

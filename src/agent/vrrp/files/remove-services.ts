/** Cuts the services out of the text of a stored configuration, without building them in memory. Does no I/O. */

const [QUOTE, BACKSLASH, OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\[]{}');
/** The number of brackets that are open inside `{"config": {"services": [`. */
const LIST_DEPTH = 3;
const KEY = /[^\\]"services"\s*:\s*$/;

/** Returns the JSON text with one empty object in place of the services. Invalid JSON outside them stays invalid. */
export function removeServices(json: Buffer): string {
  const start = findList(json);
  const end = start === undefined ? undefined : scan(json, start, (depth) => depth === 0);
  if (start === undefined || end === undefined || !json.subarray(start, end).includes('{')) return json.toString();
  return `${json.toString('utf8', 0, start)}[{}]${json.toString('utf8', end + 1)}`;
}

function findList(json: Buffer): number | undefined {
  const followsKey = (at: number): boolean => KEY.test(json.toString('utf8', Math.max(0, at - 32), at));
  return scan(json, 0, (depth, at) => depth === LIST_DEPTH && json[at] === OPEN_ARRAY && followsKey(at));
}

/**
 * Returns the position of the first bracket outside a string for which `isFound` is true.
 * @param isFound - gets the number of brackets that are open after this one
 */
function scan(json: Buffer, start: number, isFound: (depth: number, at: number) => boolean): number | undefined {
  let depth = 0;
  for (let at = start; at < json.length; at++) {
    const byte = json[at];
    if (byte === QUOTE) at = findClosingQuote(json, at);
    else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
      if (isFound(++depth, at)) return at;
    } else if ((byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) && isFound(--depth, at)) return at;
  }
  return undefined;
}

function findClosingQuote(json: Buffer, opening: number): number {
  let at = opening + 1;
  while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1;
  return at;
}

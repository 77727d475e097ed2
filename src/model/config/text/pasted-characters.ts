/** Handles the characters that web pages and word processors put in the place of spaces and quotes. */

import { createErrorAt, findPosition, type RawProblem } from '../validation-problem.ts';
import { lexYaml } from './yaml-tokens.ts';

/** The no-break space and the other spaces of Unicode. YAML treats them like letters. */
const SPECIAL_SPACES = /[\u00a0\u2000-\u200a\u202f\u205f\u3000]/g;
const INVISIBLE = /[\u00a0\u2000-\u200d\u202f\u205f\u2060\u3000\ufeff]/g;

/** Replaces the special spaces that stand for indentation or separators. Values and comments keep theirs. */
export function replaceStraySpaces(text: string): string {
  const plain = text.replace(SPECIAL_SPACES, ' ');
  if (plain === text) return text;
  const parts: string[] = [];
  for (const { type, offset, source } of lexYaml(plain)) {
    const original = text.slice(offset, offset + source.length);
    if (type === 'comment' || type === 'single-quoted-scalar' || type === 'double-quoted-scalar') parts.push(original);
    else if (type !== 'scalar') parts.push(source);
    else parts.push(original.replace(/^\s+/gm, (indentation) => indentation.replace(SPECIAL_SPACES, ' ')));
  }
  return parts.join('');
}

/** Returns the offset of the first character that {@link replaceStraySpaces} replaces, or -1. */
export function findStraySpace(text: string): number {
  const replaced = replaceStraySpaces(text);
  if (replaced === text) return -1;
  let offset = 0;
  while (text[offset] === replaced[offset]) offset++;
  return offset;
}

export function describeCharacter(text: string, offset: number): string {
  const character = text.charAt(offset);
  return `the ${/[\u00a0\u202f]/.test(character) ? 'no-break space' : 'character'} ${formatCodePoint(character)}`;
}

/** Makes characters visible that would make a wrong name in a message look right. */
export function showInvisibleCharacters(message: string): string {
  return message.replace(INVISIBLE, (character) => `<${formatCodePoint(character)}>`);
}

function formatCodePoint(character: string): string {
  return `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** Warns of the first special space, zero-width character and typographic quotes that are part of a value. */
export function warnOfPastedCharacters(text: string): RawProblem[] {
  const [space, hidden] = [findStraySpace(text), findZeroWidthCharacter(text)];
  const warnings = [
    [hidden, `${describeCharacter(text, hidden)} is invisible, and is read as part of a value; remove it`],
    [
      space,
      `${describeCharacter(text, space)} is read as part of a value; replace it with a space, or quote the value`,
    ],
    [findTypographicQuotes(text), 'the typographic quotes are read as part of the value; replace them with " or \''],
  ] as const;
  return warnings
    .filter(([offset]) => offset !== -1)
    .map(([offset, message]) => ({ ...createErrorAt(findPosition(text, offset), message), severity: 'warning' }));
}

/** Some scripts need the joiners U+200C and U+200D. A key is left out, because its own error shows the character. */
function findZeroWidthCharacter(text: string): number {
  const pattern = /[\u200b\u2060\ufeff]/;
  if (!pattern.test(text)) return -1;
  for (const { type, offset, source } of lexYaml(text))
    if (type?.endsWith('scalar') && pattern.test(source) && text[offset + source.length] !== ':')
      return offset + source.search(pattern);
  return -1;
}

function findTypographicQuotes(text: string): number {
  if (!/[“„‘]/.test(text)) return -1;
  for (const { type, offset, source } of lexYaml(text))
    if (type === 'scalar' && /^[“„‘].*[”“’]$/.test(source)) return offset;
  return -1;
}

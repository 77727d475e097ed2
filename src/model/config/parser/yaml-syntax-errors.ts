/** Turns the errors of the YAML library into findings. No message quotes the file, because the text may be a secret. */

import { parseDocument, type YAMLError } from 'yaml';
import { describeCharacter, findStraySpace } from '../text/pasted-characters.ts';
import { createErrorAt, findPosition, type RawProblem } from '../validation-problem.ts';
import { type Block, findNestedValue, listEntries } from './yaml-blocks.ts';

export const VAULT_MESSAGE =
  'content encrypted by ansible-vault is not supported; decrypt it into a file that only you can read';

const MESSAGES: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  TAB_AS_INDENT: 'a tab is used for indentation; YAML requires spaces',
  MULTIPLE_DOCS: 'the file contains more than one YAML document',
  TAG_RESOLVE_FAILED: 'YAML: unsupported tag; if the value starts with !, put it in quotes',
  BAD_COLLECTION_TYPE: 'YAML: the tag does not fit this kind of value',
  BAD_DQ_ESCAPE: 'YAML: invalid escape sequence in double quotes; write \\\\ for a backslash, or use single quotes',
  BAD_SCALAR_START: 'YAML: the value starts with a reserved character; put it in quotes',
  BAD_DIRECTIVE: 'YAML: unsupported directive; a line must not start with %',
};

/** A fence inside a block scalar is indented, and is never the first line. */
const MARKDOWN_FENCE = /^\s*(?:```|~~~)|\n(?:```|~~~)/;

/**
 * Explains why the text is not YAML. The parser misreads what follows an error, so each entry of a mapping is parsed
 * again on its own, and gives at most one error.
 * @param errors - at least one error
 */
export function explainSyntaxErrors(text: string, errors: readonly YAMLError[]): RawProblem[] {
  const fence = MARKDOWN_FENCE.exec(text);
  if (fence !== null) {
    const message = `this line is a Markdown code fence (${fence[0].trim()}); remove the fences and any text around them`;
    return [createErrorAt(findPosition(text, fence.index + fence[0].length - 3), message)];
  }
  const separate = text.length < 8 * SAMPLE_LENGTH ? explainEntries(text, { offset: 0, text }, MAX_DEPTH) : [];
  return separate.length > 1 ? separate : [explainFirstError(text, errors)];
}

/** Sections, their entries, and the keys of an entry. */
const MAX_DEPTH = 3;
const MAX_SYNTAX_ERRORS = 20;

function explainEntries(file: string, mapping: Block, depth: number): RawProblem[] {
  const problems = Iterator.from(listEntries(mapping)).flatMap((entry) => {
    const { errors } = parseDocument(entry.text, { prettyErrors: false, uniqueKeys: false });
    if (errors.length === 0) return [];
    const value = depth > 1 ? findNestedValue(entry) : undefined;
    const nested = value ? explainEntries(file, value, depth - 1) : [];
    if (nested.length > 1) return nested;
    const problem = explainFirstError(entry.text, errors);
    return [{ ...problem, line: problem.line + findPosition(file, entry.offset).line - 1 }];
  });
  return problems.take(MAX_SYNTAX_ERRORS).toArray();
}

function explainFirstError(text: string, errors: readonly YAMLError[]): RawProblem {
  const first = errors.reduce((earliest, error) => (error.pos[0] < earliest.pos[0] ? error : earliest));
  const finding = toSyntaxFinding(text, first);
  const colon = (text.split('\n', finding.line).at(-1) ?? '').search(/(?<=^[ -]*\w+)\uff1a/);
  if (colon !== -1)
    return createErrorAt(
      { line: finding.line, column: colon + 1 },
      'the full-width colon U+FF1A is not a colon in YAML; write `: `',
    );
  const space = findStraySpace(text);
  const position = findPosition(text, space);
  if (space === -1 || position.line > finding.line + 1) return finding;
  return createErrorAt(position, `${describeCharacter(text, space)} is not a space in YAML; replace it with a space`);
}

export function toSyntaxFinding(text: string, error: YAMLError): RawProblem {
  // The library puts text from the file after a colon.
  const summary = MESSAGES[error.code] ?? `YAML: ${error.message.split(/\n|: (?=\S)(?!indicator)/)[0]}`;
  const isVault = error.code === 'TAG_RESOLVE_FAILED' && /!vault(?:-encrypted)?$/.test(error.message);
  return createErrorAt(findPosition(text, error.pos[0]), isVault ? VAULT_MESSAGE : summary);
}

const SAMPLE_LENGTH = 32 * 1024;

/**
 * Returns the errors near the start of a long text. A log or a dump has an error on every line, and the library would
 * need gigabytes for them. Errors near the end of the sample are left out, because the cut may have caused them.
 */
export function findEarlyErrors(text: string): YAMLError[] {
  if (text.length < 8 * SAMPLE_LENGTH) return [];
  const { errors } = parseDocument(text.slice(0, SAMPLE_LENGTH), { prettyErrors: false, uniqueKeys: false });
  return errors.filter(({ pos }) => pos[1] < SAMPLE_LENGTH / 2);
}

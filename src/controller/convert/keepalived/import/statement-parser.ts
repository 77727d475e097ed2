/** Parses keepalived.conf into a tree of statements. Each is a line of words, with an optional block in braces. */
import type { Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { type ConfEnvironment, preprocess, type SourceFile } from './preprocessor.ts';
import { splitAtBraces, splitWords } from './tokenizer.ts';

export interface Statement {
  /** The keyword of the statement, followed by its arguments. The list is never empty. */
  readonly words: readonly string[];
  /** The statement with its quotes and escapes. Commands and regular expressions are split by other rules. */
  readonly text: string;
  readonly at: Origin;
  /** The statements between the braces that follow this statement, or null if no braces follow. */
  readonly block: readonly Statement[] | null;
}

const MAX_BLOCK_DEPTH = 16;

interface OpenBlock {
  readonly statements: Statement[];
  /** The statement that opened the block. It is null for the top level and for an invalid block. */
  readonly owner: Statement | null;
}

/** Never throws: a syntax error becomes a note of kind `wrong`. */
export function parseStatements(file: SourceFile, environment: ConfEnvironment, notes: ImportNotes): Statement[] {
  const top: OpenBlock = { statements: [], owner: null };
  const open = [top];
  const lines = preprocess(file, environment, notes);
  for (const { text, at } of lines.flatMap((line) => splitAtBraces(line.text).map((text) => ({ ...line, text })))) {
    const { statements } = open.at(-1) ?? top;
    if (text === '{') open.push(openBlock(statements, open.length, at, notes));
    else if (text !== '}') statements.push({ words: splitWords(text), text, at, block: null });
    else if (open.length > 1) open.pop();
    else notes.add('harmless', at, '}', 'the closing brace has no opening brace; keepalived ignores it too');
  }
  for (const { owner } of open)
    if (owner !== null) notes.add('harmless', owner.at, `${owner.words[0]} {`, UNCLOSED_REASON);
  return top.statements;
}

const UNCLOSED_REASON = 'the block has no closing brace, so it ends with the file, as in keepalived';

/** Opens the block of the last statement, which may be on the previous line. */
function openBlock(siblings: Statement[], depth: number, at: Origin, notes: ImportNotes): OpenBlock {
  const owner = siblings.at(-1);
  const statements: Statement[] = [];
  if (depth > MAX_BLOCK_DEPTH) notes.add('wrong', at, '{', 'blocks are nested too deeply');
  else if (owner?.block !== null) notes.add('wrong', at, '{', 'the opening brace has no keyword before it');
  else {
    siblings[siblings.length - 1] = { ...owner, block: statements };
    return { statements, owner };
  }
  return { statements, owner: null };
}

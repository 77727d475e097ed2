/**
 * Parses keepalived.conf into a tree of statements, each a line of words with an optional block in braces
 * (keepalived.conf(5)). Like keepalived, it removes quotes and comments, resolves escapes and expands `include`.
 * Preprocessor features (definitions, conditions, sequences) are reported as errors.
 */
import type { Origin } from '../../editable-yaml-tree.ts';
import { ImportNotes } from './import-notes.ts';
import { type TokenizedLine, tokenizeLine } from './tokenizer.ts';

export interface Statement {
  /** The keyword of the statement, followed by its arguments. The list is never empty. */
  readonly words: readonly string[];
  readonly at: Origin;
  /** The statements between the braces that follow this statement, or null if no braces follow. */
  readonly block: readonly Statement[] | null;
}

export interface SourceFile {
  readonly name: string;
  readonly text: string;
}

/** Returns the files that match an `include` pattern, in order, or an error message. */
export type IncludeResolver = (pattern: string, from: string) => readonly SourceFile[] | string;

const MAX_BLOCK_DEPTH = 16;
const MAX_INCLUDE_DEPTH = 8;
const MAX_LINES = 1_000_000;
const LINE_CONTINUATION = /\\[ \t\r]*$/;

interface OpenBlock {
  readonly statements: Statement[];
  /**
   * The file and line of the statement that opened the block. It is null for the top level and for an invalid block.
   */
  readonly at: Origin | null;
}

/**
 * Parses a keepalived.conf file into statements. Never throws: a syntax error becomes an import note of kind `wrong`.
 */
export function parseStatements(
  file: SourceFile,
  include: IncludeResolver,
  notes: ImportNotes = new ImportNotes(),
): readonly Statement[] {
  const parser = new StatementParser(include, notes);
  parser.read(file, 0);
  return parser.end();
}

class StatementParser {
  readonly #include: IncludeResolver;
  readonly #notes: ImportNotes;
  readonly #openBlocks: OpenBlock[] = [{ statements: [], at: null }];
  #lineCount = 0;

  constructor(include: IncludeResolver, notes: ImportNotes) {
    this.#include = include;
    this.#notes = notes;
  }

  read({ name, text }: SourceFile, depth: number): void {
    const lines = text.split('\n');
    for (let index = 0; index < lines.length; index++) {
      const at = { file: name, line: index + 1 };
      if (++this.#lineCount > MAX_LINES) {
        if (this.#lineCount === MAX_LINES + 1)
          this.#notes.add('wrong', at, 'this line', 'the configuration has too many lines');
        return;
      }
      const pieces = [lines[index] ?? ''];
      // A trailing backslash continues the statement on the next line.
      while (LINE_CONTINUATION.test(pieces.at(-1) ?? '') && index + 1 < lines.length) pieces.push(lines[++index] ?? '');
      this.#parseLine(pieces.map((piece) => piece.replace(LINE_CONTINUATION, ' ')).join(''), at, depth);
    }
  }

  end(): readonly Statement[] {
    for (const { at } of this.#openBlocks.slice(1)) {
      if (at !== null) this.#notes.add('wrong', at, '{', 'this block has no closing brace');
    }
    return this.#openBlocks[0]?.statements ?? [];
  }

  #parseLine(text: string, at: Origin, depth: number): void {
    const unsupported = findUnsupportedSyntax(text.trim());
    if (unsupported !== undefined) {
      this.#notes.add('wrong', at, text.trim(), unsupported);
      return;
    }
    const line = tokenizeLine(text);
    if (typeof line === 'string') this.#notes.add('wrong', at, text.trim(), line);
    else this.#addTokens(line, at, depth);
  }

  #addTokens(line: TokenizedLine, at: Origin, depth: number): void {
    for (const part of line) {
      if (part === '{') this.#openBlock(at);
      else if (part === '}') this.#closeBlock(at);
      else if (/^include[rmwba]?$/.test(part[0] ?? '')) this.#readIncludedFiles(part[1] ?? '', at, depth);
      else this.#statements.push({ words: part, at, block: null });
    }
  }

  get #statements(): Statement[] {
    return this.#openBlocks.at(-1)?.statements ?? [];
  }

  /** Opens the block of the preceding statement, which may be on the previous line. */
  #openBlock(at: Origin): void {
    const owner = this.#statements.pop();
    if (owner === undefined || owner.block !== null || this.#openBlocks.length > MAX_BLOCK_DEPTH) {
      const reason =
        this.#openBlocks.length > MAX_BLOCK_DEPTH
          ? 'blocks are nested too deeply'
          : 'the opening brace has no keyword before it';
      this.#notes.add('wrong', at, '{', reason);
      if (owner !== undefined) this.#statements.push(owner);
      this.#openBlocks.push({ statements: [], at: null });
      return;
    }
    const statements: Statement[] = [];
    this.#statements.push({ ...owner, block: statements });
    this.#openBlocks.push({ statements, at: owner.at });
  }

  #closeBlock(at: Origin): void {
    if (this.#openBlocks.length > 1) this.#openBlocks.pop();
    else this.#notes.add('wrong', at, '}', 'the closing brace has no matching opening brace');
  }

  #readIncludedFiles(pattern: string, at: Origin, depth: number): void {
    const files = depth < MAX_INCLUDE_DEPTH ? this.#include(pattern, at.file) : 'includes are nested too deeply';
    if (typeof files === 'string') this.#notes.add('wrong', at, `include ${pattern}`, files);
    else for (const file of files) this.read(file, depth + 1);
  }
}

const EXPAND_HINT = 'expand this line by hand and try again';

/** Detects the preprocessor features in keepalived.conf(5), "Advanced configuration". */
function findUnsupportedSyntax(line: string): string | undefined {
  if (line.startsWith('@')) return `conditional lines (@) are not supported; ${EXPAND_HINT}`;
  if (/^~(SEQx?|LST)\b/.test(line)) return `sequences (~SEQ, ~LST) are not supported; ${EXPAND_HINT}`;
  if (/^\$\w+\s*=/.test(line)) return `parameter definitions ($NAME=) are not supported; ${EXPAND_HINT}`;
  if (/^[^#!]*\$(\{_|_|\{[A-Z])/.test(line)) return `parameters ($NAME) are not supported; ${EXPAND_HINT}`;
  return undefined;
}

/**
 * Parses keepalived.conf into a tree of statements. Each is a line of words, with an optional block. As in keepalived's
 * lib/parser.c, the keyword decides whether a block follows, and not the opening brace. A file with a misspelled keyword
 * or a missing brace therefore has the same meaning as in keepalived.
 */

import { suggestName } from '../../../../model/config/suggest-name.ts';
import { describeLimit } from '../../../../model/input-limits.ts';
import type { Origin } from '../../editable-yaml-tree.ts';
import { CHECKER_GRAMMAR, type Grammar, needsValue, VRRP_GRAMMAR } from './grammar.ts';
import type { ImportNotes } from './import-notes.ts';
import { type ConfEnvironment, preprocess, type SourceFile } from './preprocessor.ts';
import { splitAtBraces, splitWords } from './tokenizer.ts';

export interface Statement {
  /** The keyword of the statement, followed by its arguments. The list is never empty. */
  readonly words: readonly string[];
  /** The statement with its quotes and escapes. Commands and regular expressions are split by other rules. */
  readonly text: string;
  readonly at: Origin;
  /** The statements of the block, or null if the keyword has no block. */
  readonly block: readonly Statement[] | null;
}

const SECRET_KEYWORD = /^(?:auth_p[a-z]*|key\b|password)/;

/** Formats a statement for a note. A secret is masked, also if its keyword is misspelled or misplaced. */
export function formatStatement({ words, block }: Statement): string {
  const secretKeyword = SECRET_KEYWORD.exec(words[0] ?? '')?.[0];
  const shown = secretKeyword === undefined ? words : [secretKeyword, '***'];
  return `${shown.join(' ')}${block === null ? '' : ' { … }'}`;
}

/** One misplaced brace can make keepalived ignore hundreds of lines of a file that is in use. */
const MAX_IGNORED_LINES = 2_000;
const TOO_MANY_IGNORED = `keepalived would ignore ${describeLimit(MAX_IGNORED_LINES, 'lines')}`;

/** Never throws: a syntax error becomes a note of kind `wrong`. */
export function parseStatements(file: SourceFile, environment: ConfEnvironment, notes: ImportNotes): Statement[] {
  const lines = preprocess(file, environment, notes).flatMap(({ text, at }) =>
    splitAtBraces(text).map((part): Statement => ({ words: splitWords(part), text: part, at, block: null })),
  );
  // Each process of keepalived reads the file by itself, and skips the blocks of the other process by counting braces.
  const readers = [
    new BlockParser(lines, VRRP_GRAMMAR, CHECKER_GRAMMAR),
    new BlockParser(lines, CHECKER_GRAMMAR, VRRP_GRAMMAR),
  ];
  const statements = new Map(readers.flatMap((reader) => [...reader.parseFile()]));
  let ignoredLines = 0;
  for (const [index, line] of lines.entries()) {
    if (readers.some(({ used }) => used.has(line))) continue;
    if (!/^[{}]$/.test(line.text) && ++ignoredLines > MAX_IGNORED_LINES) {
      notes.add('wrong', line.at, 'this file', TOO_MANY_IGNORED);
      return [];
    }
    const block = readers
      .map(({ ignored }) => ignored.get(line))
      .reduce((kept, found) => (found?.owner ? found : (kept ?? found)));
    reportIgnoredLine(line, block, lines[index + 1]?.text === '{', notes);
  }
  for (const { at, words } of readers.flatMap(({ unclosed }) => unclosed))
    notes.add(
      'harmless',
      at,
      `${words[0]} {`,
      'the block has no closing brace, so it ends with the file, as in keepalived',
    );
  for (const { at, words } of readers.flatMap(({ incomplete }) => incomplete))
    notes.add(
      'wrong',
      at,
      words[0] ?? '',
      'the value is missing, so keepalived 2.2 refuses the whole file; add the value, or remove the line',
    );
  return lines.flatMap((line) => statements.get(line) ?? []);
}

interface Block {
  /** The statement that opened the block, or null for the top level. */
  readonly owner: Statement | null;
  readonly grammar: Grammar;
}

/** Reads the lines as one process of keepalived does. */
class BlockParser {
  /** The lines that have an effect in this process. */
  readonly used = new Set<Statement>();
  /** The lines that this process does not understand, each with the block in which it stands. */
  readonly ignored = new Map<Statement, Block>();
  readonly unclosed: Statement[] = [];
  /** The lines whose keyword lacks its value. */
  readonly incomplete: Statement[] = [];
  readonly #lines: readonly Statement[];
  readonly #own: Grammar;
  readonly #foreign: Grammar;
  #next = 0;

  /** @param foreign - the top-level keywords of the other process, whose blocks are skipped */
  constructor(lines: readonly Statement[], own: Grammar, foreign: Grammar) {
    this.#lines = lines;
    this.#own = own;
    this.#foreign = foreign;
  }

  /** Maps the first line of each top-level statement to the statement. */
  parseFile(): Map<Statement, Statement> {
    const statements = new Map<Statement, Statement>();
    const top = { owner: null, grammar: new Map([...this.#own, ...this.#foreign]) };
    for (let line = this.#take(); line !== undefined; line = this.#take()) {
      const keyword = line.words[0] ?? '';
      if (this.#foreign.has(keyword)) this.#skipBraces();
      else if (this.#own.has(keyword)) statements.set(line, this.#parseStatement(line, this.#own));
      else this.ignored.set(line, top);
    }
    return statements;
  }

  #take(): Statement | undefined {
    return this.#lines[this.#next++];
  }

  #skipBraces(): void {
    if (this.#lines[this.#next]?.text !== '{') return;
    for (let depth = 0, line = this.#take(); line !== undefined; line = this.#take()) {
      depth += Number(line.text === '{') - Number(line.text === '}');
      if (depth === 0) return;
    }
  }

  #parseStatement(line: Statement, grammar: Grammar): Statement {
    this.used.add(line);
    const inner = grammar.get(line.words[0] ?? '') ?? null;
    if (inner === null) return line;
    const block = this.#parseBlock(line, inner);
    for (const found of inner === 'list' ? [] : block)
      if (found.words.length === 1 && needsValue(line.words[0] ?? '', found.words[0] ?? ''))
        this.incomplete.push(found);
    return { ...line, block };
  }

  #parseBlock(owner: Statement, grammar: Grammar | 'list'): Statement[] {
    const statements: Statement[] = [];
    for (let line = this.#take(); line !== undefined; line = this.#take()) {
      const isBrace = line.text === '{' || line.text === '}';
      if (isBrace || grammar === 'list') this.used.add(line);
      if (line.text === '}') return statements;
      if (isBrace) continue;
      if (grammar === 'list') statements.push(line);
      else if (grammar.has(line.words[0] ?? '')) statements.push(this.#parseStatement(line, grammar));
      else this.ignored.set(line, { owner, grammar });
    }
    this.unclosed.push(owner);
    return statements;
  }
}

function reportIgnoredLine(line: Statement, block: Block | undefined, opensBrace: boolean, notes: ImportNotes): void {
  const { text, at, words } = line;
  if (text === '}') notes.add('harmless', at, '}', 'the closing brace ends no block; keepalived ignores it too');
  if (text === '{' || text === '}') return;
  const keyword = block?.owner?.words[0];
  const isMisplaced = /^(vrrp_instance|virtual_server|real_server)$/.test(words[0] ?? '');
  // The line looks right, so its author cannot know that it has no effect.
  const hasPastedSpace = /\s/.test(words[0] ?? '');
  const suggestion = isMisplaced ? null : suggestName(words[0] ?? '', block?.grammar.keys() ?? []);
  const advice = suggestion === null ? 'check the braces before it' : `did you mean ${suggestion}?`;
  const reason = [
    `keepalived also ignores this line, because it has no such keyword ${keyword ? `in ${keyword}` : 'at the top level'}`,
    ...(keyword && opensBrace && !isMisplaced ? [`the closing brace after it ends the ${keyword} block`] : []),
    hasPastedSpace ? 'replace its no-break spaces with plain ones' : advice,
  ];
  // The operator is unlikely to know that a whole instance or server has no effect, so the import must not just pass.
  notes.add(
    isMisplaced || hasPastedSpace ? 'lost' : 'decide',
    at,
    formatStatement(line),
    reason.join('; '),
    'unknown-keyword',
  );
}

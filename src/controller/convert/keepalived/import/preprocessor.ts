/**
 * Expands keepalived.conf into plain lines. It removes comments, and resolves includes, `@host` conditions, `$NAME`
 * parameters, `~SEQ` and `~LST` (keepalived.conf(5), "Advanced configuration").
 */
import { describeLimit } from '../../../../model/input-limits.ts';
import type { Origin } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { parseRepetition } from './repetitions.ts';
import { removeComment } from './tokenizer.ts';

export interface SourceFile {
  readonly name: string;
  readonly text: string;
}

/** Returns the files that match an `include` pattern, in order, or an error message. */
export type IncludeResolver = (pattern: string, from: string) => readonly SourceFile[] | string;

/** The files and the host name that keepalived would see on a director. */
export interface ConfEnvironment {
  readonly include: IncludeResolver;
  /** The name that `@host` conditions are compared with. keepalived uses the host name, or its option `-i`. */
  readonly hostName: string;
  /** Whether the files and the host name come from the director itself, and not from the user. */
  readonly isOnDirector?: boolean;
  /** The names of all directors that are imported together. */
  readonly allHostNames?: readonly string[];
}

export interface SourceLine {
  readonly text: string;
  readonly at: Origin;
}

const MAX_LINE_LENGTH = 65_536;
const MAX_LINES = 1_000_000;
const TOO_MANY_LINES = `the configuration has too many lines: ${describeLimit(MAX_LINES, 'lines')}`;
const MAX_INCLUDE_DEPTH = 8;
/** The limit for parameters and repetitions that contain each other. It ends a definition that refers to itself. */
const MAX_NESTING = 32;

/** Matches `${NAME}`, `${NAME ARGUMENTS}`, or `$NAME` before a space, a comma, a parenthesis or the end of the line. */
const REFERENCE = /\$(?:\{([A-Za-z_]\w*)(?: [\w ]*)?\}|([A-Za-z_]\w*)(?=[\s,)]|$))/g;
/** The built-in parameters whose value only the running keepalived knows. */
const RUNTIME_PARAMETERS: readonly string[] = ['_PWD', '_RANDOM', '_ENV'];

/** Never throws: a syntax error becomes a note of kind `wrong`. */
export function preprocess(file: SourceFile, environment: ConfEnvironment, notes: ImportNotes): SourceLine[] {
  const preprocessor = new Preprocessor(environment, notes);
  try {
    preprocessor.readFile(file, 0);
  } catch (error) {
    if (!(error instanceof LimitError)) throw error;
    notes.add('wrong', error.at, 'this line', error.message);
    return [];
  }
  return preprocessor.finish();
}

/** Stops the expansion of a configuration that is too large. */
class LimitError extends Error {
  readonly at: Origin;

  constructor(at: Origin, message: string) {
    super(message);
    this.at = at;
  }
}

function checkLineLength(line: string, at: Origin): void {
  if (line.length > MAX_LINE_LENGTH) throw new LimitError(at, `the line has more than ${MAX_LINE_LENGTH} characters`);
}

/** The position of a line, and how deeply it is nested in includes and in expansions. */
interface Place {
  readonly at: Origin;
  readonly includeDepth: number;
  readonly nesting: number;
  /** How often the repetitions around the line expand it. */
  readonly copies: number;
}

class Preprocessor {
  readonly #environment: ConfEnvironment;
  readonly #notes: ImportNotes;
  readonly #lines: SourceLine[] = [];
  readonly #parameters: Map<string, string[]>;
  /** The first line that names each host in a condition. */
  readonly #conditions = new Map<string, Origin>();
  /** The lines of the parameter that the next line continues. */
  #continued: string[] | null = null;
  #lineCount = 0;

  constructor(environment: ConfEnvironment, notes: ImportNotes) {
    this.#environment = environment;
    this.#notes = notes;
    this.#parameters = new Map(Object.entries({ _INSTANCE: [environment.hostName], _HASH: ['#'], _BANG: ['!'] }));
  }

  readFile({ name, text }: SourceFile, includeDepth: number): void {
    const lines = text.split(/\r\n?|\n/, MAX_LINES + 1);
    if (lines.length > MAX_LINES) throw new LimitError({ file: name, line: lines.length }, TOO_MANY_LINES);
    for (const [index, raw] of lines.entries()) {
      const at = { file: name, line: index + 1 };
      checkLineLength(raw, at);
      if (raw === '') this.#continued = null;
      const line = removeComment(raw);
      // Only a file from a director can have this replacement character; the reader of local files refuses them.
      if (line?.includes('\uFFFD')) this.#notes.add('lost', at, 'this line', NOT_UTF8_REASON);
      if (line && isCutInValue(raw, line)) this.#notes.add('decide', at, quoteKeyword(line), CUT_REASON);
      if (line === undefined) this.#reject(raw, at, 'missing closing quote');
      else if (line === '') this.#countLine(at);
      else this.#expand(line, { at, includeDepth, nesting: 0, copies: 1 });
    }
  }

  finish(): SourceLine[] {
    const { hostName, isOnDirector, allHostNames = [hostName] } = this.#environment;
    const [first] = this.#conditions;
    if (first !== undefined && !isOnDirector && !allHostNames.some((name) => this.#conditions.has(name)))
      this.#notes.add(
        'lost',
        first[1],
        `@${first[0]}`,
        `no condition names the director ${hostName}; if keepalived knows it by another name, import the file as NAME=FILE`,
      );
    return this.#lines;
  }

  #expand(line: string, place: Place): void {
    this.#checkLimits(line, place);
    const inner = { ...place, nesting: place.nesting + 1 };
    const definition = /^\$([A-Za-z_]\w*)=\s*(.*)$/s.exec(line);
    if (this.#continued !== null) this.#addToParameter(this.#continued, line);
    else if (line.startsWith('@')) this.#expandCondition(line, inner);
    else if (definition !== null) this.#define(definition[1] ?? '', definition[2] ?? '');
    else if (/^~(SEQ|LST)/.test(line)) this.#repeat(line, inner);
    else this.#expandStatement(line, inner);
  }

  #checkLimits(line: string, { at, nesting }: Place): void {
    this.#countLine(at);
    if (nesting > MAX_NESTING) throw new LimitError(at, 'parameters are nested too deeply, or refer to themselves');
    checkLineLength(line, at);
  }

  #countLine(at: Origin): void {
    if (++this.#lineCount > MAX_LINES) throw new LimitError(at, TOO_MANY_LINES);
  }

  /** Expands `@HOST STATEMENT`, or the negation `@^HOST STATEMENT`. */
  #expandCondition(line: string, place: Place): void {
    const [, negation, host = '', rest = ''] = /^@(\^?)(\S*)\s*(.*)$/s.exec(line) ?? [];
    this.#conditions.getOrInsert(host, place.at);
    if ((host === this.#environment.hostName) === (negation === '')) this.#expand(rest, place);
  }

  #define(name: string, value: string): void {
    const lines: string[] = [];
    this.#parameters.set(name, lines);
    this.#addToParameter(lines, value);
  }

  /** A trailing backslash continues a definition on the next line. It does not continue any other line. */
  #addToParameter(lines: string[], line: string): void {
    const text = line.replace(/\\$/, '').trimEnd();
    if (text !== '') lines.push(text);
    this.#continued = line.endsWith('\\') ? lines : null;
  }

  #repeat(line: string, place: Place): void {
    const repetition = parseRepetition(line, (text) => this.#substitute(text, place.at).join(' '));
    if (typeof repetition === 'string') {
      this.#reject(line, place.at, repetition);
      return;
    }
    const inner = { ...place, copies: place.copies * repetition.count };
    if (inner.copies > MAX_LINES) throw new LimitError(place.at, TOO_MANY_LINES);
    for (const round of repetition.rounds) {
      for (const [name, value] of Object.entries(round)) this.#parameters.set(name, [value]);
      this.#expand(repetition.body, inner);
    }
  }

  #expandStatement(line: string, place: Place): void {
    const lines = this.#substitute(line, place.at);
    const pattern = /^include[rmwba]?\s+(.*)$/s.exec(line)?.[1];
    if (lines.length > 1 || lines[0] !== line) for (const expanded of lines) this.#expand(expanded.trim(), place);
    else if (pattern !== undefined) this.#include(pattern, place);
    else this.#lines.push({ text: line, at: place.at });
  }

  /** Replaces each defined parameter once. Returns several lines if a parameter has several. */
  #substitute(line: string, at: Origin): string[] {
    let length = line.length;
    const text = line.replaceAll(REFERENCE, (reference: string, braced?: string, bare?: string) => {
      const name = braced ?? bare ?? '';
      const value = this.#parameters.get(name)?.join('\n');
      if (value === undefined && RUNTIME_PARAMETERS.includes(name))
        this.#notes.add('wrong', at, reference, 'only the running keepalived knows this value; write the value here');
      length += value?.length ?? 0;
      if (length > MAX_LINE_LENGTH) throw new LimitError(at, 'the parameters make the line too long');
      return value ?? reference;
    });
    return text.split('\n');
  }

  #include(pattern: string, { at, includeDepth }: Place): void {
    if (includeDepth >= MAX_INCLUDE_DEPTH) throw new LimitError(at, 'includes are nested too deeply');
    const files = this.#environment.include(pattern, at.file);
    if (typeof files === 'string') this.#notes.add('wrong', at, `include ${pattern}`, files);
    else if (files.length > 0) for (const file of files) this.readFile(file, includeDepth + 1);
    else if (this.#environment.isOnDirector) this.#notes.add('harmless', at, `include ${pattern}`, 'no file matches');
    else this.#notes.add('lost', at, `include ${pattern}`, NO_MATCH_REASON);
  }

  #reject(line: string, at: Origin, reason: string): void {
    this.#notes.add('wrong', at, quoteKeyword(line), reason);
  }
}

/** Quotes only the first word, because the rest of the line may be a password. */
function quoteKeyword(line: string): string {
  return `${/[^\s="]+/.exec(line)?.[0] ?? ''} …`;
}

/** Whether the comment starts within a word after the keyword, so that the author probably meant it as text. */
function isCutInValue(raw: string, line: string): boolean {
  return /\s/.test(line) && /^[#!](?!\s+\S)/.test(raw.trimStart().slice(line.length));
}

const NOT_UTF8_REASON = 'the line is not UTF-8, so some of its characters are lost; correct the value in the topology';

const CUT_REASON = 'keepalived cuts the value at its # or !, which starts a comment; use only the part before it';

const NO_MATCH_REASON =
  'no file matches; if the director has such files, copy them here and write the pattern relative to this file';

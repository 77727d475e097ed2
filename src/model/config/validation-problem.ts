/** Errors and warnings about an input file, with their position. {@link formatProblem} formats them for display. */

import { INPUT_LIMITS } from '../input-limits.ts';

export interface Position {
  /** The line number in the file. Lines and columns are both counted from 1. */
  readonly line: number;
  readonly column: number;
  /** Set only for a position outside the main file of a topology. */
  readonly file?: string;
}

/** Returns the line and column of the character at `offset`. */
export function findPosition(text: string, offset: number): Position {
  let line = 1;
  let lineStart = 0;
  for (let end = text.indexOf('\n'); end !== -1 && end < offset; end = text.indexOf('\n', lineStart)) {
    line++;
    lineStart = end + 1;
  }
  return { line, column: offset - lineStart + 1 };
}

export interface Problem extends Position {
  readonly file: string;
  /** The key path, such as `services.http.checks[0].status`; empty for the whole document. */
  readonly path: string;
  /** What is wrong, including the invalid value. */
  readonly message: string;
  /** What would be valid, or null if the message is enough. */
  readonly expected: string | null;
  /** A known name that is similar to a misspelled name in the file. It is shown as a suggestion ("did you mean"). */
  readonly suggestion: string | null;
  readonly severity: 'error' | 'warning';
}

/** A problem without the name of the main file, as the parsers and validation rules produce it. */
export type RawProblem = Omit<Problem, 'file'> & Position & { readonly hint?: Hint | undefined };

/** What a parser knows about its finding. `explainFindings` turns it into text. */
export interface Hint {
  /** The unknown key or value, which may be a word of another program. */
  readonly words?: readonly string[];
  readonly knownKeys?: readonly string[];
  /** Set if the value has the wrong shape, such as a scalar in the place of a mapping. */
  readonly isShape?: boolean;
  /** The enclosing key with a correct value. */
  readonly example?: string;
}

export function createErrorAt(position: Position, message: string, path = ''): RawProblem {
  return { ...position, path, message, expected: null, suggestion: null, severity: 'error' };
}

/** Formats a problem as `file:line:col: path: message (expected …; did you mean …?)`, on one line. */
export function formatProblem(problem: Problem): string {
  const where = `${problem.file}:${problem.line}:${problem.column}`;
  const label = problem.severity === 'warning' ? 'warning: ' : '';
  const path = problem.path === '' ? '' : `${problem.path}: `;
  const hints = [
    problem.expected === null ? '' : `expected ${problem.expected}`,
    problem.suggestion === null ? '' : `did you mean '${problem.suggestion}'?`,
  ].filter((hint) => hint !== '');
  const text = `${where}: ${label}${path}${problem.message}${hints.length === 0 ? '' : ` (${hints.join('; ')})`}`;
  return text.replaceAll('\n', '\\n');
}

/** Whether a reader may stop. The input is then certain to be refused, so nothing is dropped silently. */
export function hasTooManyErrors(findings: readonly RawProblem[]): boolean {
  return findings.length > INPUT_LIMITS.problems && findings.at(-1)?.severity === 'error';
}

/** Keeps the first problems, errors before warnings. One more problem says that the others are missing. */
export function limitProblems<Found extends RawProblem>(problems: readonly Found[]): readonly Found[] {
  if (problems.length <= INPUT_LIMITS.problems) return problems;
  const ranked = problems.toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'));
  const kept = new Set(ranked.slice(0, INPUT_LIMITS.problems));
  const message = `there are more problems; only the first ${INPUT_LIMITS.problems} are shown`;
  const next = ranked[INPUT_LIMITS.problems] as Found;
  return [
    ...problems.filter((problem) => kept.has(problem)),
    { ...next, path: '', message, expected: null, suggestion: null, hint: undefined },
  ];
}

/** Removes duplicates and sorts by file, line and column. Findings at the same position keep their order. */
export function sortFindings(findings: readonly RawProblem[]): RawProblem[] {
  const unique = new Map(findings.map((finding) => [`${identifyFinding(finding)}:${finding.path}`, finding]));
  const compareFiles = (a = '', b = ''): number => Number(a > b) - Number(a < b);
  return [...unique.values()].sort((a, b) => compareFiles(a.file, b.file) || a.line - b.line || a.column - b.column);
}

export function identifyFinding({ file, line, column, message }: RawProblem): string {
  return `${file}:${line}:${column} ${message}`;
}

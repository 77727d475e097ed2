/** A template's text → nodes: text, `{{ }}`, and the statements if, for, set and macro. */

import { tokensOf } from './expression-lexer.ts';
import { type Expression, ExpressionParser } from './expression-parser.ts';
import { TemplateError } from './template-error.ts';
import { type Piece, piecesOf, type TemplateOptions } from './template-lexer.ts';

export type Node =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'output'; readonly expression: Expression }
  | {
      readonly kind: 'if';
      readonly ways: readonly { readonly when: Expression | null; readonly body: readonly Node[] }[];
    }
  | {
      readonly kind: 'for';
      readonly names: readonly string[];
      readonly of: Expression;
      readonly when: Expression | null;
      readonly body: readonly Node[];
      readonly otherwise: readonly Node[];
    }
  | { readonly kind: 'set'; readonly names: readonly string[]; readonly value: Expression | readonly Node[] }
  | {
      readonly kind: 'macro';
      readonly name: string;
      readonly parameters: readonly (readonly [string, Expression | null])[];
      readonly body: readonly Node[];
    };

/** @throws TemplateError */
export function parseTemplate(text: string, options: TemplateOptions = {}): Node[] {
  const reader = { pieces: piecesOf(text, options), at: 0, depth: 0 };
  return nodesUntil(reader, []).nodes;
}

/** @throws TemplateError */
export function parseExpression(text: string): Expression {
  const parser = new ExpressionParser(tokensOf(text));
  const expression = parser.tuple();
  parser.end();
  return expression;
}

interface Reader {
  readonly pieces: readonly Piece[];
  at: number;
  depth: number;
}

interface End {
  readonly word: string;
  readonly parser: ExpressionParser;
  readonly offset: number;
}

const ENDINGS = ['elif', 'else', 'endif', 'endfor', 'endset', 'endmacro'];
const DEEPEST = 50;

/** Nodes up to the statement that ends them, which is one of `ends`. */
function nodesUntil(reader: Reader, ends: readonly string[], opened = 0): { nodes: Node[]; end: End | null } {
  const nodes: Node[] = [];
  reader.depth += 1;
  if (reader.depth > DEEPEST) throw new TemplateError('the statements are nested too deeply', opened);
  for (let piece = reader.pieces[reader.at]; piece !== undefined; piece = reader.pieces[reader.at]) {
    reader.at += 1;
    const found = nodeOf(reader, piece);
    if ('kind' in found) nodes.push(found);
    else if (ends.includes(found.word)) {
      reader.depth -= 1;
      return { nodes, end: found };
    } else throw new TemplateError(`{% ${found.word} %} ends nothing here`, found.offset);
  }
  if (ends.length > 0) throw new TemplateError(`{% ${ends.at(-1)} %} is missing`, opened);
  return { nodes, end: null };
}

function nodeOf(reader: Reader, { kind, text, offset }: Piece): Node | End {
  if (kind === 'text') return { kind: 'text', text };
  const parser = new ExpressionParser(tokensOf(text, offset));
  if (kind === 'output') {
    const expression = parser.tuple();
    parser.end();
    return { kind: 'output', expression };
  }
  const word = parser.name();
  return ENDINGS.includes(word) ? { word, parser, offset } : statement(word, parser, reader, offset);
}

function statement(word: string, parser: ExpressionParser, reader: Reader, offset: number): Node {
  if (word === 'if') return conditional(parser, reader, offset);
  if (word === 'for') return loop(parser, reader, offset);
  if (word === 'set') return assignment(parser, reader, offset);
  if (word === 'macro') return macro(parser, reader, offset);
  throw new TemplateError(`{% ${word} %} is not known here (if, for, set, macro and raw are)`, offset);
}

function conditional(parser: ExpressionParser, reader: Reader, offset: number): Node {
  const ways: { when: Expression | null; body: Node[] }[] = [];
  let when: Expression | null = parser.tuple();
  parser.end();
  for (;;) {
    const ends: readonly string[] = when === null ? ['endif'] : ['elif', 'else', 'endif'];
    const { nodes, end } = nodesUntil(reader, ends, offset);
    ways.push({ when, body: nodes });
    if (end === null || end.word === 'endif') return { kind: 'if', ways };
    when = end.word === 'elif' ? end.parser.tuple() : null;
    end.parser.end();
  }
}

function loop(parser: ExpressionParser, reader: Reader, offset: number): Node {
  const names = namesOf(parser);
  parser.expect('in');
  const of = parser.withoutCondition();
  const when = parser.take('if') ? parser.expression() : null;
  parser.end();
  const { nodes: body, end } = nodesUntil(reader, ['else', 'endfor'], offset);
  const otherwise = end?.word === 'else' ? nodesUntil(reader, ['endfor'], offset).nodes : [];
  return { kind: 'for', names, of, when, body, otherwise };
}

function namesOf(parser: ExpressionParser): string[] {
  const isBracketed = parser.take('(');
  const names = [parser.name()];
  while (parser.take(',')) names.push(parser.name());
  if (isBracketed) parser.expect(')');
  return names;
}

/** `{% set x = 1 %}`, `{% set space.x = 1 %}` (a namespace), `{% set x %}…{% endset %}`. */
function assignment(parser: ExpressionParser, reader: Reader, offset: number): Node {
  const [first = '', ...more] = namesOf(parser);
  const names = [parser.take('.') ? `${first}.${parser.name()}` : first, ...more];
  if (!parser.take('=')) {
    parser.end();
    return { kind: 'set', names, value: nodesUntil(reader, ['endset'], offset).nodes };
  }
  const value = parser.tuple();
  parser.end();
  return { kind: 'set', names, value };
}

function macro(parser: ExpressionParser, reader: Reader, offset: number): Node {
  const name = parser.name();
  const parameters: [string, Expression | null][] = [];
  parser.expect('(');
  while (!parser.take(')')) {
    const parameter = parser.name();
    parameters.push([parameter, parser.take('=') ? parser.expression() : null]);
    if (!parser.take(',') && parser.next.text !== ')') parser.expect(')');
  }
  parser.end();
  return { kind: 'macro', name, parameters, body: nodesUntil(reader, ['endmacro'], offset).nodes };
}

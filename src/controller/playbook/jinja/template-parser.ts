/** Parses a Jinja template into nodes: literal text, `{{ }}` output, and the statements if, for, set and macro. */

import { describeLimit } from '../../../model/input-limits.ts';
import { PLAYBOOK_LIMITS } from '../playbook-limits.ts';
import { tokenizeExpression } from './expression-lexer.ts';
import { type Expression, ExpressionParser } from './expression-parser.ts';
import { TemplateError } from './template-error.ts';
import { type TemplateOptions, type TemplateToken, tokenizeTemplate } from './template-lexer.ts';
import { limitWork } from './work-limits.ts';

export type TemplateNode =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'output'; readonly expression: Expression }
  | {
      readonly kind: 'if';
      readonly branches: readonly { readonly when: Expression | null; readonly body: readonly TemplateNode[] }[];
    }
  | {
      readonly kind: 'for';
      readonly names: readonly string[];
      readonly iterable: Expression;
      readonly when: Expression | null;
      readonly body: readonly TemplateNode[];
      readonly otherwise: readonly TemplateNode[];
    }
  | { readonly kind: 'set'; readonly names: readonly string[]; readonly value: Expression | readonly TemplateNode[] }
  | {
      readonly kind: 'macro';
      readonly name: string;
      readonly parameters: readonly (readonly [string, Expression | null])[];
      readonly body: readonly TemplateNode[];
    };

/**
 * Parses the text of a template into nodes. As in Jinja, a final line break is not part of the template.
 * @param text has LF line ends
 * @throws TemplateError
 */
export function parseTemplate(text: string, options: TemplateOptions = {}): TemplateNode[] {
  checkSourceLength(text);
  const [header = ''] = /^#jinja2:.*\n?/.exec(text) ?? [];
  const tokens = tokenizeTemplate(text.replace(/\n$/, ''), { ...options, ...parseHeader(header) }, header.length);
  const reader = { tokens, at: 0, depth: 0, keepsBackslashes: options.keepsBackslashes ?? false };
  return limitWork(() => parseNodesUntil(reader, []).nodes);
}

/** Parses a first line such as `#jinja2: trim_blocks: False, lstrip_blocks: True`. */
function parseHeader(header: string): TemplateOptions {
  const settings = header === '' ? [] : header.slice('#jinja2:'.length).split(',');
  return Object.fromEntries(
    settings.map((setting) => {
      // Python counts the string "False" as true.
      const [, name, value] = /^(trim|lstrip)_blocks\s*:\s*(True|False|["']\w+["'])$/.exec(setting.trim()) ?? [];
      if (name === undefined)
        throw new TemplateError('the #jinja2 line supports only trim_blocks and lstrip_blocks, with True or False', 0);
      return [`${name}Blocks`, value !== 'False'];
    }),
  );
}

function checkSourceLength({ length }: string): void {
  const limit = PLAYBOOK_LIMITS.templateSource;
  if (length > limit) throw new TemplateError(`the template has ${describeLimit(limit, 'characters')}`, 0);
}

/**
 * Parses a Jinja expression that is written without `{{ }}`.
 * @throws TemplateError
 */
export function parseExpression(text: string): Expression {
  checkSourceLength(text);
  const parser = new ExpressionParser(tokenizeExpression(text));
  const expression = limitWork(() => parser.tuple());
  parser.end();
  return expression;
}

interface Reader {
  readonly tokens: readonly TemplateToken[];
  readonly keepsBackslashes: boolean;
  at: number;
  depth: number;
}

interface EndTag {
  readonly word: string;
  readonly parser: ExpressionParser;
  readonly offset: number;
}

const END_TAGS = ['elif', 'else', 'endif', 'endfor', 'endset', 'endmacro'];
const MAX_DEPTH = 50;

/** Parses nodes until it reaches one of the tags in `ends`. */
function parseNodesUntil(
  reader: Reader,
  ends: readonly string[],
  opened = 0,
): { nodes: TemplateNode[]; end: EndTag | null } {
  const nodes: TemplateNode[] = [];
  reader.depth += 1;
  if (reader.depth > MAX_DEPTH) throw new TemplateError('the statements are nested too deeply', opened);
  for (let token = reader.tokens[reader.at]; token !== undefined; token = reader.tokens[reader.at]) {
    reader.at += 1;
    const found = parseNode(reader, token);
    if ('kind' in found) nodes.push(found);
    else if (ends.includes(found.word)) {
      reader.depth -= 1;
      return { nodes, end: found };
    } else throw new TemplateError(`unexpected {% ${found.word} %}: no matching block is open`, found.offset);
  }
  if (ends.length > 0) throw new TemplateError(`{% ${ends.at(-1)} %} is missing`, opened);
  return { nodes, end: null };
}

function parseNode(reader: Reader, { kind, text, offset }: TemplateToken): TemplateNode | EndTag {
  if (kind === 'text') return { kind: 'text', text };
  const parser = new ExpressionParser(tokenizeExpression(text, offset, kind === 'output' && reader.keepsBackslashes));
  if (kind === 'output') {
    const expression = parser.tuple();
    parser.end();
    return { kind: 'output', expression };
  }
  const word = parser.name();
  if (word !== 'elif' && END_TAGS.includes(word)) parser.end();
  return END_TAGS.includes(word) ? { word, parser, offset } : parseStatement(word, parser, reader, offset);
}

function parseStatement(word: string, parser: ExpressionParser, reader: Reader, offset: number): TemplateNode {
  if (word === 'if') return parseIf(parser, reader, offset);
  if (word === 'for') return parseFor(parser, reader, offset);
  if (word === 'set') return parseSet(parser, reader, offset);
  if (word === 'macro') return parseMacro(parser, reader, offset);
  throw new TemplateError(
    `{% ${word} %} is not supported; the supported statements are if, for, set, macro and raw`,
    offset,
  );
}

function parseIf(parser: ExpressionParser, reader: Reader, offset: number): TemplateNode {
  const branches: { when: Expression | null; body: TemplateNode[] }[] = [];
  let when: Expression | null = parser.tuple();
  parser.end();
  for (;;) {
    const ends: readonly string[] = when === null ? ['endif'] : ['elif', 'else', 'endif'];
    const { nodes, end } = parseNodesUntil(reader, ends, offset);
    branches.push({ when, body: nodes });
    if (end === null || end.word === 'endif') return { kind: 'if', branches };
    when = end.word === 'elif' ? end.parser.tuple() : null;
    end.parser.end();
  }
}

function parseFor(parser: ExpressionParser, reader: Reader, offset: number): TemplateNode {
  const names = parseNames(parser);
  parser.expect('in');
  const iterable = parser.withoutCondition();
  const when = parser.take('if') ? parser.expression() : null;
  parser.end();
  const { nodes: body, end } = parseNodesUntil(reader, ['else', 'endfor'], offset);
  const otherwise = end?.word === 'else' ? parseNodesUntil(reader, ['endfor'], offset).nodes : [];
  return { kind: 'for', names, iterable, when, body, otherwise };
}

function parseNames(parser: ExpressionParser): string[] {
  const isBracketed = parser.take('(');
  const names = [parser.name()];
  while (parser.take(',')) names.push(parser.name());
  if (isBracketed) parser.expect(')');
  return names;
}

/** Parses `{% set x = 1 %}`, `{% set ns.x = 1 %}` (a namespace attribute) and `{% set x %}…{% endset %}`. */
function parseSet(parser: ExpressionParser, reader: Reader, offset: number): TemplateNode {
  const [first = '', ...more] = parseNames(parser);
  const names = [parser.take('.') ? `${first}.${parser.name()}` : first, ...more];
  if (!parser.take('=')) {
    parser.end();
    return { kind: 'set', names, value: parseNodesUntil(reader, ['endset'], offset).nodes };
  }
  const value = parser.tuple();
  parser.end();
  return { kind: 'set', names, value };
}

function parseMacro(parser: ExpressionParser, reader: Reader, offset: number): TemplateNode {
  const name = parser.name();
  const parameters: [string, Expression | null][] = [];
  parser.expect('(');
  while (!parser.take(')')) {
    const parameter = parser.name();
    parameters.push([parameter, parser.take('=') ? parser.expression() : null]);
    if (!parser.take(',') && parser.next.text !== ')') parser.expect(')');
  }
  parser.end();
  return { kind: 'macro', name, parameters, body: parseNodesUntil(reader, ['endmacro'], offset).nodes };
}

/**
 * Parses Jinja expressions with the grammar of jinja2/parser.py. From lowest to highest precedence: `if … else`, or,
 * and, not, comparisons, `+ -`, `~`, `* / // %`, `**`, filters and tests, unary signs, and finally attributes and calls.
 */

import { type ExactNumber, toExactNumber } from '../../../model/config/parser/ansible-values.ts';
import type { Token } from './expression-lexer.ts';
import { TemplateError } from './template-error.ts';

export interface Call {
  readonly args: readonly Expression[];
  readonly named: readonly (readonly [string, Expression])[];
}

type Constant = string | number | ExactNumber | boolean | null;

type ExpressionNode =
  | { readonly kind: 'value'; readonly value: Constant }
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'list' | 'tuple'; readonly items: readonly Expression[] }
  | { readonly kind: 'dict'; readonly pairs: readonly (readonly [Expression, Expression])[] }
  | { readonly kind: 'not' | 'minus'; readonly operand: Expression }
  | { readonly kind: 'binary'; readonly sign: string; readonly left: Expression; readonly right: Expression }
  | { readonly kind: 'if'; readonly when: Expression; readonly yes: Expression; readonly otherwise: Expression | null }
  | { readonly kind: 'item'; readonly operand: Expression; readonly key: Expression }
  | { readonly kind: 'slice'; readonly operand: Expression; readonly parts: readonly (Expression | null)[] }
  | ({ readonly kind: 'call'; readonly operand: Expression } & Call)
  | ({ readonly kind: 'filter' | 'test'; readonly name: string; readonly operand: Expression } & Call);

/** A node of a parsed Jinja expression. `offset` is the position of the expression in the template. */
export type Expression = ExpressionNode & { readonly offset: number };

const LOGICAL_OPERATORS: readonly (readonly string[])[] = [['or'], ['and']];
const ARITHMETIC_OPERATORS: readonly (readonly string[])[] = [['+', '-'], ['~'], ['*', '/', '//', '%'], ['**']];
const COMPARISONS = ['==', '!=', '<', '>', '<=', '>=', 'in'];
const CONSTANTS: Readonly<Record<string, boolean | null>> = {
  true: true,
  True: true,
  false: false,
  False: false,
  none: null,
  None: null,
  null: null,
};
/**
 * The maximum nesting depth of an expression, which prevents a stack overflow. Real expressions stay far below this
 * depth.
 */
const MAX_DEPTH = 100;

export class ExpressionParser {
  readonly #tokens: readonly Token[];
  #position = 0;
  #depth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  get next(): Token {
    return this.#tokens[Math.min(this.#position, this.#tokens.length - 1)] as Token;
  }

  /** Consumes the next token if it is the given operator or keyword. */
  take(text: string): boolean {
    const { kind, text: found } = this.next;
    if (found !== text || kind === 'string' || kind === 'end') return false;
    this.#position += 1;
    return true;
  }

  expect(text: string): void {
    if (!this.take(text)) this.#unexpected(`'${text}'`);
  }

  name(): string {
    const { kind, text } = this.next;
    if (kind !== 'name') this.#unexpected('a name');
    this.#position += 1;
    return text;
  }

  end(): void {
    if (this.next.kind !== 'end') this.#unexpected('the end of the expression');
  }

  /** Parses one expression, or several expressions separated by commas. Several expressions are returned as a tuple. */
  tuple(): Expression {
    const { offset } = this.next;
    const first = this.expression();
    if (this.next.text !== ',' || this.next.kind !== 'sign') return first;
    const items = [first];
    while (this.take(',') && !this.#atEnd()) items.push(this.expression());
    return { kind: 'tuple', items, offset };
  }

  expression(): Expression {
    this.#depth += 1;
    if (this.#depth > MAX_DEPTH) throw new TemplateError('the expression is nested too deeply', this.next.offset);
    const { offset } = this.next;
    let left = this.#logical(0);
    while (this.take('if')) {
      const when = this.#logical(0);
      left = { kind: 'if', when, yes: left, otherwise: this.take('else') ? this.expression() : null, offset };
    }
    this.#depth -= 1;
    return left;
  }

  /**
   * Parses an expression and stops before a trailing `if`. In `for x in y if z`, the `if` belongs to the loop and not
   * to the expression.
   */
  withoutCondition(): Expression {
    return this.#logical(0);
  }

  #logical(level: number): Expression {
    const words = LOGICAL_OPERATORS[level];
    if (words === undefined) return this.#not();
    return this.#leftAssociative(words, () => this.#logical(level + 1));
  }

  #leftAssociative(operators: readonly string[], part: () => Expression): Expression {
    const { offset } = this.next;
    let left = part();
    for (;;) {
      const sign = operators.find((candidate) => this.take(candidate));
      if (sign === undefined) return left;
      left = { kind: 'binary', sign, left, right: part(), offset };
    }
  }

  #not(): Expression {
    const { offset } = this.next;
    if (!this.take('not')) return this.#comparison();
    return { kind: 'not', operand: this.#not(), offset };
  }

  /** Parses a comparison. Comparisons can be chained: `a < b < c` means `a < b and b < c`. */
  #comparison(): Expression {
    const { offset } = this.next;
    let left = this.#arithmetic(0);
    let chain: Expression | null = null;
    for (;;) {
      const isNegated = this.next.text === 'not' && this.#tokens[this.#position + 1]?.text === 'in' && this.take('not');
      const sign = COMPARISONS.find((comparison) => this.take(comparison));
      if (sign === undefined) return chain ?? left;
      const right = this.#arithmetic(0);
      const plain: Expression = { kind: 'binary', sign, left, right, offset };
      const comparison: Expression = isNegated ? { kind: 'not', operand: plain, offset } : plain;
      chain = chain === null ? comparison : { kind: 'binary', sign: 'and', left: chain, right: comparison, offset };
      left = right;
    }
  }

  #arithmetic(level: number): Expression {
    const operators = ARITHMETIC_OPERATORS[level];
    if (operators === undefined) return this.#unary();
    return this.#leftAssociative(operators, () => this.#arithmetic(level + 1));
  }

  /** As in Jinja, a sign binds more tightly than a filter: `-1 | abs` is 1. */
  #unary(): Expression {
    return this.#postfix(this.#signed());
  }

  #signed(): Expression {
    const { offset } = this.next;
    if (this.take('-')) return { kind: 'minus', operand: this.#signed(), offset };
    return this.take('+') ? this.#signed() : this.#postfixOnly();
  }

  #primary(): Expression {
    const { kind, text, offset } = this.next;
    if (kind === 'string') return this.#strings();
    if (kind === 'number') return this.#number();
    if (kind === 'name') {
      if (Object.hasOwn(CONSTANTS, text)) return this.#constant(CONSTANTS[text] ?? null, offset);
      if (['and', 'or', 'if', 'else', 'in', 'is', 'not'].includes(text)) this.#unexpected('a value');
      return { kind: 'name', name: this.name(), offset };
    }
    if (this.take('(')) {
      const inner =
        this.next.text === ')' && this.next.kind === 'sign'
          ? { kind: 'tuple' as const, items: [], offset }
          : this.tuple();
      this.expect(')');
      return inner;
    }
    if (this.take('[')) return { kind: 'list', items: this.#items(']'), offset };
    if (this.take('{')) return { kind: 'dict', pairs: this.#pairs(), offset };
    return this.#unexpected('a value');
  }

  #number(): Expression {
    const { text, offset } = this.next;
    if (/^0+[1-9]\d*$/.test(text) || Number.isNaN(Number(text)))
      throw new TemplateError(`${text} is not a valid number; put a file mode in quotes`, offset);
    return this.#constant(toExactNumber(Number(text), text), offset);
  }

  #constant(value: Constant, offset: number): Expression {
    this.#position += 1;
    return { kind: 'value', value, offset };
  }

  #strings(): Expression {
    const { offset } = this.next;
    let value = '';
    for (; this.next.kind === 'string'; this.#position += 1) value += this.next.text;
    return { kind: 'value', value, offset };
  }

  #items(end: string): Expression[] {
    const items: Expression[] = [];
    while (!this.take(end)) {
      items.push(this.expression());
      if (!this.take(',') && this.next.text !== end) this.#unexpected(`',' or '${end}'`);
    }
    return items;
  }

  #pairs(): [Expression, Expression][] {
    const pairs: [Expression, Expression][] = [];
    while (!this.take('}')) {
      const key = this.expression();
      this.expect(':');
      pairs.push([key, this.expression()]);
      if (!this.take(',') && this.next.text !== '}') this.#unexpected("',' or '}'");
    }
    return pairs;
  }

  #postfix(first: Expression): Expression {
    let operand = first;
    for (;;) {
      const { offset } = this.next;
      if (this.take('.')) operand = { kind: 'item', operand, key: this.#attribute(), offset };
      else if (this.take('[')) operand = this.#subscript(operand, offset);
      else if (this.take('(')) operand = { kind: 'call', operand, ...this.#call(), offset };
      else if (this.take('|'))
        operand = { kind: 'filter', name: this.#dottedName(), operand, ...this.#callIfAny(), offset };
      else if (this.take('is')) operand = this.#test(operand, offset);
      else return operand;
    }
  }

  /** Parses the key after a dot: `a.b`, or `a.0` for a list index. */
  #attribute(): Expression {
    const { kind, text, offset } = this.next;
    if (kind === 'number' && /^\d+$/.test(text)) return this.#constant(Number(text), offset);
    return { kind: 'value', value: this.name(), offset };
  }

  /**
   * Parses the name of a filter or test. The name may include an Ansible collection, as in `ansible.builtin.b64encode`.
   */
  #dottedName(): string {
    let name = this.name();
    while (this.take('.')) name += `.${this.name()}`;
    return name.replace(/^ansible\.builtin\./, '');
  }

  #subscript(operand: Expression, offset: number): Expression {
    const parts: (Expression | null)[] = [null];
    while (!this.take(']')) {
      if (this.take(':')) parts.push(null);
      else if (parts.at(-1) === null) parts[parts.length - 1] = this.expression();
      else this.#unexpected("']'");
    }
    const [key = null, ...more] = parts;
    if (more.length > 0) return { kind: 'slice', operand, parts, offset };
    return key === null ? this.#unexpected('a key') : { kind: 'item', operand, key, offset };
  }

  #call(): Call {
    const args: Expression[] = [];
    const named: [string, Expression][] = [];
    while (!this.take(')')) {
      const after = this.#tokens[this.#position + 1];
      if (this.next.kind === 'name' && after?.text === '=' && after.kind === 'sign') {
        const name = this.name();
        this.expect('=');
        named.push([name, this.expression()]);
      } else args.push(this.expression());
      if (!this.take(',') && this.next.text !== ')') this.#unexpected("',' or ')'");
    }
    return { args, named };
  }

  #callIfAny(): Call {
    return this.take('(') ? this.#call() : { args: [], named: [] };
  }

  /**
   * Parses the Jinja test that follows `is`. A test can take one argument without parentheses, as in `x is divisibleby
   * 3` or `x is in y`.
   */
  #test(operand: Expression, offset: number): Expression {
    const isNegated = this.take('not');
    const name = this.#dottedName();
    const { kind, text } = this.next;
    const isBare =
      (kind === 'name' && !['else', 'or', 'and', 'is', 'if', 'in', 'not'].includes(text)) ||
      ['string', 'number'].includes(kind) ||
      (kind === 'sign' && ['[', '{'].includes(text));
    const call = isBare ? { args: [this.#postfixOnly()], named: [] } : this.#callIfAny();
    const test: Expression = { kind: 'test', name, operand, ...call, offset };
    return isNegated ? { kind: 'not', operand: test, offset } : test;
  }

  #postfixOnly(): Expression {
    let operand = this.#primary();
    for (;;) {
      const { offset } = this.next;
      if (this.take('.')) operand = { kind: 'item', operand, key: this.#attribute(), offset };
      else if (this.take('[')) operand = this.#subscript(operand, offset);
      else if (this.take('(')) operand = { kind: 'call', operand, ...this.#call(), offset };
      else return operand;
    }
  }

  #atEnd(): boolean {
    return this.next.kind === 'end' || (this.next.kind === 'sign' && [')', '='].includes(this.next.text));
  }

  #unexpected(expected: string): never {
    const { kind, text, offset } = this.next;
    const found = kind === 'end' ? 'the end of the expression' : kind === 'string' ? 'a string' : `'${text}'`;
    throw new TemplateError(`expected ${expected} but found ${found}`, offset);
  }
}

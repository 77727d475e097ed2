/**
 * Values with templates in them → values. A text that is one `{{ }}` keeps the type of what stands in it.
 *
 * The templates are our own, since files must come out as Ansible writes them, and mistakes must be found before anything runs.
 * minijinja-js 2.11 was tried: mappings lose their order on the way in (`{% for %}` goes by the alphabet) and true is printed as
 * `true`, not `True`, neither of which can be set from JavaScript; filters are known only once they are reached, a mistake has a
 * line and no column, and an exception in a filter of ours ends its WebAssembly for good.
 */
import { evaluate, type Scope } from './evaluate.ts';
import type { Expression } from './expression-parser.ts';
import { isBlank, isDict, truth, Undefined } from './python-values.ts';
import { renderNodes } from './render.ts';
import type { TemplateOptions } from './template-lexer.ts';
import { type Node, parseExpression, parseTemplate } from './template-parser.ts';

const templates = new Map<string, readonly Node[]>();
const expressions = new Map<string, Expression>();

function remembered<Value>(memory: Map<string, Value>, text: string, make: (text: string) => Value): Value {
  const known = memory.get(text);
  if (known !== undefined) return known;
  const made = make(text);
  memory.set(text, made);
  return made;
}

/** @throws TemplateError. May be {@link Undefined}, which is an error only where it is used. */
export function templated(value: unknown, scope: Scope): unknown {
  if (typeof value === 'string') return /\{[{%#]/.test(value) ? textTemplated(value, scope) : value;
  if (Array.isArray(value)) return value.map((one) => templated(one, scope));
  if (!isDict(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, templated(one, scope)]));
}

function textTemplated(text: string, scope: Scope): unknown {
  const nodes = remembered(templates, text, parseTemplate);
  const [only, ...others] = nodes;
  if (only?.kind !== 'output' || others.length > 0) return renderNodes(nodes, scope);
  const value = evaluate(only.expression, scope);
  return isBlank(value) ? '' : value;
}

/** A whole file as a template. */
export function rendered(text: string, scope: Scope, options: TemplateOptions): string {
  return renderNodes(parseTemplate(text, options), scope);
}

export function evaluated(expression: string, scope: Scope): unknown {
  return evaluate(remembered(expressions, expression, parseExpression), scope);
}

/** Whether a condition holds. @throws TemplateError, also for what is not there */
export function holds(expression: string, scope: Scope): boolean {
  return truth(evaluated(expression, scope));
}

export function isMissing(value: unknown): value is Undefined {
  return value instanceof Undefined;
}

/** Of a keyword that is true or false, or comes to it. @throws TemplateError */
export function flagOf(value: unknown, scope: Scope): boolean {
  const result = templated(value, scope);
  return typeof result === 'string' ? /^(?:yes|true|on|1)$/i.test(result.trim()) : truth(result);
}

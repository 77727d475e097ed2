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
import { isBlank, isDict, isTruthy, Undefined } from './python-values.ts';
import { renderNodes } from './render.ts';
import type { TemplateOptions } from './template-lexer.ts';
import { parseExpression, parseTemplate, type TemplateNode } from './template-parser.ts';

const templates = new Map<string, readonly TemplateNode[]>();
const expressions = new Map<string, Expression>();

function getCached<Value>(cache: Map<string, Value>, text: string, make: (text: string) => Value): Value {
  const cached = cache.get(text);
  if (cached !== undefined) return cached;
  const made = make(text);
  cache.set(text, made);
  return made;
}

/** @throws TemplateError. May be {@link Undefined}, which is an error only where it is used. */
export function expandTemplates(value: unknown, scope: Scope): unknown {
  if (typeof value === 'string') return /\{[{%#]/.test(value) ? expandString(value, scope) : value;
  if (Array.isArray(value)) return value.map((item) => expandTemplates(item, scope));
  if (!isDict(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, expandTemplates(one, scope)]));
}

function expandString(text: string, scope: Scope): unknown {
  const nodes = getCached(templates, text, parseTemplate);
  const [only, ...others] = nodes;
  if (only?.kind !== 'output' || others.length > 0) return renderNodes(nodes, scope);
  const value = evaluate(only.expression, scope);
  return isBlank(value) ? '' : value;
}

/** A whole file as a template. */
export function renderTemplate(text: string, scope: Scope, options: TemplateOptions): string {
  return renderNodes(parseTemplate(text, options), scope);
}

export function evaluateExpression(expression: string, scope: Scope): unknown {
  return evaluate(getCached(expressions, expression, parseExpression), scope);
}

/** Whether a condition holds. @throws TemplateError, also for what is not there */
export function evaluateCondition(expression: string, scope: Scope): boolean {
  return isTruthy(evaluateExpression(expression, scope));
}

export function isUndefined(value: unknown): value is Undefined {
  return value instanceof Undefined;
}

/** Of a keyword that is true or false, or comes to it. @throws TemplateError */
export function evaluateFlag(value: unknown, scope: Scope): boolean {
  const result = expandTemplates(value, scope);
  return typeof result === 'string' ? /^(?:yes|true|on|1)$/i.test(result.trim()) : isTruthy(result);
}

/**
 * The entry points of the Jinja engine. If a string consists of a single `{{ }}`, its value keeps the type of the
 * expression.
 *
 * lvsctl has its own engine because files must render exactly as in Ansible, and mistakes must be found before any task
 * runs. The library minijinja-js 2.11 does not meet these needs:
 * - It sorts mapping keys and prints `true` instead of `True`. Neither behaviour can be configured from JavaScript.
 * - It detects an unknown filter only when it evaluates that filter.
 * - It reports no column for errors.
 * - An exception in a custom filter permanently breaks its WebAssembly instance.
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

/**
 * Expands the templates in a string, list or mapping. The result may be {@link Undefined}. That value causes an error
 * only when the caller uses it.
 * @throws TemplateError
 */
export function expandTemplates(value: unknown, scope: Scope): unknown {
  if (typeof value === 'string') return /\{[{%#]/.test(value) ? expandString(value, scope) : value;
  if (Array.isArray(value)) return value.map((item) => expandTemplates(item, scope));
  if (!isDict(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, expandTemplates(item, scope)]));
}

function expandString(text: string, scope: Scope): unknown {
  const nodes = getCached(templates, text, parseTemplate);
  const [only, ...others] = nodes;
  if (only?.kind !== 'output' || others.length > 0) return renderNodes(nodes, scope);
  const value = evaluate(only.expression, scope);
  return isBlank(value) ? '' : value;
}

/** Renders the text of a template file. */
export function renderTemplate(text: string, scope: Scope, options: TemplateOptions): string {
  return renderNodes(parseTemplate(text, options), scope);
}

export function evaluateExpression(expression: string, scope: Scope): unknown {
  return evaluate(getCached(expressions, expression, parseExpression), scope);
}

/**
 * Evaluates a condition, such as `when`, and returns whether it is true.
 * @throws TemplateError if the condition is invalid or uses an undefined variable
 */
export function evaluateCondition(expression: string, scope: Scope): boolean {
  return isTruthy(evaluateExpression(expression, scope));
}

export function isUndefined(value: unknown): value is Undefined {
  return value instanceof Undefined;
}

/**
 * Evaluates the value of a boolean playbook keyword, such as `become`. The value may be a template.
 * @throws TemplateError
 */
export function evaluateFlag(value: unknown, scope: Scope): boolean {
  const result = expandTemplates(value, scope);
  return typeof result === 'string' ? /^(?:yes|true|on|1)$/i.test(result.trim()) : isTruthy(result);
}

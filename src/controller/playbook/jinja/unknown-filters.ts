/** Finds unsupported Jinja filters and tests in a template or an expression, without evaluating anything. */
import { suggestName } from '../../../model/config/suggest-name.ts';
import type { Expression } from './expression-parser.ts';
import { FILTERS } from './filter-registry.ts';
import { TESTS } from './jinja-test-functions.ts';
import { TemplateError } from './template-error.ts';
import type { TemplateNode } from './template-parser.ts';

export function collectExpressions(nodes: readonly TemplateNode[]): Expression[] {
  return nodes.flatMap(getNodeExpressions);
}

function getNodeExpressions(node: TemplateNode): Expression[] {
  switch (node.kind) {
    case 'text':
      return [];
    case 'output':
      return [node.expression];
    case 'if':
      return node.branches.flatMap(({ when, body }) => [...(when === null ? [] : [when]), ...collectExpressions(body)]);
    case 'for':
      return [
        node.iterable,
        ...(node.when === null ? [] : [node.when]),
        ...collectExpressions([...node.body, ...node.otherwise]),
      ];
    case 'set':
      return 'kind' in node.value ? [node.value] : collectExpressions(node.value);
    case 'macro':
      return [...node.parameters.flatMap(([, value]) => value ?? []), ...collectExpressions(node.body)];
  }
}

/** Yields the expression and all its subexpressions. */
function* walkExpression(expression: Expression): Generator<Expression> {
  yield expression;
  for (const part of getOperands(expression)) yield* walkExpression(part);
}

function getOperands(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case 'value':
    case 'name':
      return [];
    case 'list':
      return expression.items;
    case 'dict':
      return expression.pairs.flat();
    case 'not':
    case 'minus':
      return [expression.operand];
    case 'binary':
      return [expression.left, expression.right];
    case 'if':
      return [expression.when, expression.yes, expression.otherwise ?? []].flat();
    case 'item':
      return [expression.operand, expression.key];
    case 'slice':
      return [expression.operand, ...expression.parts.filter((part) => part !== null)];
    default:
      return [expression.operand, ...expression.args, ...expression.named.map(([, value]) => value)];
  }
}

/** Returns an error for the first unsupported filter or test, or null if there is none. */
export function findUnknownFilter(expressions: readonly Expression[]): TemplateError | null {
  for (const expression of expressions.flatMap((expression) => [...walkExpression(expression)])) {
    if (expression.kind !== 'filter' && expression.kind !== 'test') continue;
    const table = expression.kind === 'filter' ? FILTERS : TESTS;
    if (Object.hasOwn(table, expression.name)) continue;
    const suggestion = suggestName(expression.name, Object.keys(table));
    const hint = suggestion === null ? '' : `; did you mean '${suggestion}'?`;
    return new TemplateError(`unknown ${expression.kind} '${expression.name}'${hint}`, expression.offset);
  }
  return null;
}

/** Filters and tests that a template or expression wants and that are not here, known without running it. */
import { closest } from '../../../model/config/suggest-name.ts';
import type { Expression } from './expression-parser.ts';
import { FILTERS } from './filter-registry.ts';
import { TESTS } from './is-tests.ts';
import { TemplateError } from './template-error.ts';
import type { Node } from './template-parser.ts';

export function expressionsIn(nodes: readonly Node[]): Expression[] {
  return nodes.flatMap(expressionsOf);
}

function expressionsOf(node: Node): Expression[] {
  switch (node.kind) {
    case 'text':
      return [];
    case 'output':
      return [node.expression];
    case 'if':
      return node.ways.flatMap(({ when, body }) => [...(when === null ? [] : [when]), ...expressionsIn(body)]);
    case 'for':
      return [node.of, ...(node.when === null ? [] : [node.when]), ...expressionsIn([...node.body, ...node.otherwise])];
    case 'set':
      return 'kind' in node.value ? [node.value] : expressionsIn(node.value);
    case 'macro':
      return [...node.parameters.flatMap(([, value]) => value ?? []), ...expressionsIn(node.body)];
  }
}

/** The expression and everything in it. */
function* within(expression: Expression): Generator<Expression> {
  yield expression;
  for (const part of partsOf(expression)) yield* within(part);
}

function partsOf(expression: Expression): readonly Expression[] {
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
      return [expression.of];
    case 'binary':
      return [expression.left, expression.right];
    case 'if':
      return [expression.when, expression.yes, expression.otherwise ?? []].flat();
    case 'item':
      return [expression.of, expression.key];
    case 'slice':
      return [expression.of, ...expression.parts.filter((part) => part !== null)];
    default:
      return [expression.of, ...expression.args, ...expression.named.map(([, value]) => value)];
  }
}

/** The first filter or test that is not known here. */
export function unknownIn(expressions: readonly Expression[]): TemplateError | null {
  for (const one of expressions.flatMap((expression) => [...within(expression)])) {
    if (one.kind !== 'filter' && one.kind !== 'test') continue;
    const table = one.kind === 'filter' ? FILTERS : TESTS;
    if (Object.hasOwn(table, one.name)) continue;
    const suggestion = closest(one.name, Object.keys(table));
    const hint = suggestion === null ? '' : `; did you mean '${suggestion}'?`;
    return new TemplateError(`there is no ${one.kind} '${one.name}' here${hint}`, one.offset);
  }
  return null;
}

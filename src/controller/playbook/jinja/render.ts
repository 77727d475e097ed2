/**
 * Renders a parsed Jinja template. As in Jinja, a variable that is set in a loop lasts only for that iteration, but
 * attributes of a `namespace()` object keep their values.
 */

import { type Callable, evaluate, type Scope } from './evaluate.ts';
import type { Expression } from './expression-parser.ts';
import type { CallArguments } from './filter-arguments.ts';
import { isDict, isTruthy, requireDefined, toItems, toText } from './python-values.ts';
import { TemplateError } from './template-error.ts';
import type { TemplateNode } from './template-parser.ts';

/**
 * The maximum size of a template's output, in characters. Larger output is assumed to come from a loop that repeats far
 * too often.
 */
const MAX_OUTPUT_LENGTH = 5_000_000;

interface Frame {
  readonly scope: Scope;
  readonly locals: Map<string, unknown>;
  /** The number of characters rendered so far. All nested scopes (frames) of a template share this counter. */
  readonly spent: { characters: number };
}

/**
 * Renders the nodes of a parsed template to text.
 * @throws TemplateError
 */
export function renderNodes(nodes: readonly TemplateNode[], scope: Scope): string {
  return render(nodes, createFrame(scope, [], { characters: 0 }));
}

function createFrame(outer: Scope, entries: readonly (readonly [string, unknown])[], spent: Frame['spent']): Frame {
  const locals = new Map<string, unknown>(entries);
  return { locals, spent, scope: (name) => (locals.has(name) ? locals.get(name) : outer(name)) };
}

function render(nodes: readonly TemplateNode[], frame: Frame): string {
  return nodes
    .map((node) => {
      const text = renderNode(node, frame);
      if (node.kind === 'text' || node.kind === 'output') frame.spent.characters += text.length + 10;
      if (frame.spent.characters > MAX_OUTPUT_LENGTH) throw new TemplateError('the template output is too long');
      return text;
    })
    .join('');
}

function renderNode(node: TemplateNode, frame: Frame): string {
  switch (node.kind) {
    case 'text':
      return node.text;
    case 'output':
      return renderExpression(node.expression, frame.scope);
    case 'if': {
      const branch = node.branches.find(({ when }) => when === null || isTrue(when, frame.scope));
      return branch === undefined ? '' : render(branch.body, frame);
    }
    case 'for':
      return renderLoop(node, frame);
    case 'set':
      assign(node, frame);
      return '';
    case 'macro':
      frame.locals.set(node.name, createMacro(node, frame));
      return '';
  }
}

function renderExpression(expression: Expression, scope: Scope): string {
  return withErrorOffset(expression, () => toText(evaluate(expression, scope)));
}

function isTrue(expression: Expression, scope: Scope): boolean {
  return withErrorOffset(expression, () => isTruthy(evaluate(expression, scope)));
}

/** Runs `work`. If it throws a TemplateError that has no position yet, the error gets the offset of the expression. */
function withErrorOffset<Result>({ offset }: Expression, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (error instanceof TemplateError && error.offset === null) throw new TemplateError(error.message, offset);
    throw error;
  }
}

type NodeOfKind<Kind> = Extract<TemplateNode, { readonly kind: Kind }>;

function renderLoop({ names, iterable, when, body, otherwise }: NodeOfKind<'for'>, frame: Frame): string {
  const bound = (item: unknown): (readonly [string, unknown])[] => {
    if (names.length === 1) return [[names[0] ?? '', item]];
    const parts = toItems(item);
    if (parts.length !== names.length)
      throw new TemplateError(
        `cannot unpack ${parts.length} values into ${names.length} loop variables`,
        iterable.offset,
      );
    return names.map((name, index) => [name, parts[index]]);
  };
  const all = withErrorOffset(iterable, () => toItems(evaluate(iterable, frame.scope)));
  const items = all.filter(
    (item) => when === null || isTrue(when, createFrame(frame.scope, bound(item), frame.spent).scope),
  );
  if (items.length === 0) return render(otherwise, frame);
  return items
    .map((item, index) =>
      render(body, createFrame(frame.scope, [...bound(item), ['loop', buildLoopVariable(items, index)]], frame.spent)),
    )
    .join('');
}

function buildLoopVariable(items: readonly unknown[], index: number): object {
  const { length } = items;
  return {
    index: index + 1,
    index0: index,
    revindex: length - index,
    revindex0: length - index - 1,
    length,
    first: index === 0,
    last: index === length - 1,
    ...(index > 0 ? { previtem: items[index - 1] } : {}),
    ...(index < length - 1 ? { nextitem: items[index + 1] } : {}),
  };
}

function assign({ names, value }: NodeOfKind<'set'>, frame: Frame): void {
  const result = 'kind' in value ? requireDefined(evaluate(value, frame.scope)) : render(value, frame);
  const parts = names.length === 1 ? [result] : toItems(result);
  for (const [index, name] of names.entries()) {
    const [space = '', key] = name.split('.');
    if (key === undefined) frame.locals.set(name, parts[index]);
    else {
      const owner = frame.scope(space);
      if (!isDict(owner)) throw new TemplateError(`${space} is not a namespace`);
      Object.defineProperty(owner, key, { value: parts[index], enumerable: true, configurable: true, writable: true });
    }
  }
}

function createMacro({ parameters, body }: NodeOfKind<'macro'>, frame: Frame): Callable {
  return {
    call({ args, named }: CallArguments) {
      const bound = parameters.map(([name, otherwise], index) => {
        const passed = args[index] ?? (Object.hasOwn(named, name) ? named[name] : undefined);
        return [name, passed ?? (otherwise === null ? undefined : evaluate(otherwise, frame.scope))] as const;
      });
      frame.spent.characters += 1;
      return render(body, createFrame(frame.scope, bound, frame.spent));
    },
  };
}

/** A template's nodes → text. Variables that a loop sets end with its turn, as in Jinja; a namespace outlives it. */

import { type Callable, evaluate, type Scope } from './evaluate.ts';
import type { Expression } from './expression-parser.ts';
import type { Passed } from './filter-arguments.ts';
import { given, isDict, itemsOf, textOf, truth } from './python-values.ts';
import { TemplateError } from './template-error.ts';
import type { Node } from './template-parser.ts';

/** Beyond this nobody has meant it. */
const LONGEST = 5_000_000;

interface Frame {
  readonly scope: Scope;
  readonly own: Map<string, unknown>;
  /** Characters so far, in all frames. */
  readonly spent: { characters: number };
}

/** @throws TemplateError */
export function renderNodes(nodes: readonly Node[], scope: Scope): string {
  return render(nodes, inner(scope, [], { characters: 0 }));
}

function inner(outer: Scope, entries: readonly (readonly [string, unknown])[], spent: Frame['spent']): Frame {
  const own = new Map<string, unknown>(entries);
  return { own, spent, scope: (name) => (own.has(name) ? own.get(name) : outer(name)) };
}

function render(nodes: readonly Node[], frame: Frame): string {
  return nodes
    .map((node) => {
      const text = one(node, frame);
      if (node.kind === 'text' || node.kind === 'output') frame.spent.characters += text.length + 10;
      if (frame.spent.characters > LONGEST) throw new TemplateError('the text would be too long');
      return text;
    })
    .join('');
}

function one(node: Node, frame: Frame): string {
  switch (node.kind) {
    case 'text':
      return node.text;
    case 'output':
      return printed(node.expression, frame.scope);
    case 'if': {
      const way = node.ways.find(({ when }) => when === null || isTrue(when, frame.scope));
      return way === undefined ? '' : render(way.body, frame);
    }
    case 'for':
      return looped(node, frame);
    case 'set':
      assign(node, frame);
      return '';
    case 'macro':
      frame.own.set(node.name, macroOf(node, frame));
      return '';
  }
}

function printed(expression: Expression, scope: Scope): string {
  return placed(expression, () => textOf(evaluate(expression, scope)));
}

function isTrue(expression: Expression, scope: Scope): boolean {
  return placed(expression, () => truth(evaluate(expression, scope)));
}

/** An error that came up in a value happened where the expression stands. */
function placed<Result>({ offset }: Expression, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (error instanceof TemplateError && error.offset === null) throw new TemplateError(error.message, offset);
    throw error;
  }
}

type Of<Kind> = Extract<Node, { readonly kind: Kind }>;

function looped({ names, of, when, body, otherwise }: Of<'for'>, frame: Frame): string {
  const bound = (item: unknown): (readonly [string, unknown])[] => {
    if (names.length === 1) return [[names[0] ?? '', item]];
    const parts = itemsOf(item);
    if (parts.length !== names.length)
      throw new TemplateError(`an item has ${parts.length} parts, and ${names.length} names wait for them`, of.offset);
    return names.map((name, index) => [name, parts[index]]);
  };
  const all = placed(of, () => itemsOf(evaluate(of, frame.scope)));
  const items = all.filter((item) => when === null || isTrue(when, inner(frame.scope, bound(item), frame.spent).scope));
  if (items.length === 0) return render(otherwise, frame);
  return items
    .map((item, index) =>
      render(body, inner(frame.scope, [...bound(item), ['loop', loopOf(items, index)]], frame.spent)),
    )
    .join('');
}

function loopOf(items: readonly unknown[], index: number): object {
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

function assign({ names, value }: Of<'set'>, frame: Frame): void {
  const result = 'kind' in value ? given(evaluate(value, frame.scope)) : render(value, frame);
  const parts = names.length === 1 ? [result] : itemsOf(result);
  for (const [index, name] of names.entries()) {
    const [space = '', key] = name.split('.');
    if (key === undefined) frame.own.set(name, parts[index]);
    else {
      const owner = frame.scope(space);
      if (!isDict(owner)) throw new TemplateError(`${space} is no namespace`);
      Object.defineProperty(owner, key, { value: parts[index], enumerable: true, configurable: true, writable: true });
    }
  }
}

function macroOf({ parameters, body }: Of<'macro'>, frame: Frame): Callable {
  return {
    call({ args, named }: Passed) {
      const bound = parameters.map(([name, otherwise], index) => {
        const passed = args[index] ?? (Object.hasOwn(named, name) ? named[name] : undefined);
        return [name, passed ?? (otherwise === null ? undefined : evaluate(otherwise, frame.scope))] as const;
      });
      frame.spent.characters += 1;
      return render(body, inner(frame.scope, bound, frame.spent));
    },
  };
}

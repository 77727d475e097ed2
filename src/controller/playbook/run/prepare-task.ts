/**
 * A task for one host → what is to be done for each item of its loop. Nothing is done here: what cannot be known yet
 * ({@link NotYet}) is prepared again later.
 */
import type { Step } from '../../transport/shell/step.ts';
import { coerce } from '../definition/coerce-argument.ts';
import type { HostModule, ModuleResult, TaskContext } from '../definition/module.ts';
import type { Argument } from '../definition/module-argument.ts';
import type { Condition, Loop, Place, Task, Variables } from '../definition/playbook.ts';
import { taskStep } from '../host-scripts/task-step.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { isDict, repr, textOf } from '../jinja/python-values.ts';
import { evaluated, flagOf, holds, isMissing, rendered, templated } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { placeOf, userOf } from './execution-target.ts';
import type { HostState } from './host-state.ts';
import { noteText } from './pending-handlers.ts';
import type { Stage } from './run-context.ts';
import { placed, TaskError } from './task-error.ts';
import { OMIT } from './template-functions.ts';
import { scopeFor } from './variable-scope.ts';

/** One item of a task's loop, or the task itself. */
export interface Piece {
  readonly task: Task;
  /** undefined: there is no loop. */
  readonly item?: unknown;
  readonly label: string | null;
  readonly own: Variables;
  /** Whose connection is used: another's with delegate_to. */
  readonly at: HostState;
  readonly scope: Scope;
  readonly checks: boolean;
  readonly context: TaskContext;
  readonly args: Readonly<Record<string, unknown>>;
  /** Known without doing anything: skipped, or wrong already. */
  readonly result: ModuleResult | null;
  /** Of host modules. */
  readonly step: Step | null;
}

export interface PrepareOptions {
  readonly isTogether: boolean;
}

/** @throws NotYet */
export function preparePieces(stage: Stage, state: HostState, task: Task, { isTogether }: PrepareOptions): Piece[] {
  const scope = scopeFor(stage, state, { vars: task.settings.vars, isTogether });
  if (task.loop === null) return [preparePiece(stage, state, task, {}, { isTogether, label: null })];
  try {
    // A loop over what is only there if the condition holds: the condition is looked at first, as far as it speaks of no item.
    const items = itemsOf(task.loop, scope);
    return items.map((item, index) => {
      const own = loopVariables(task.loop as Loop, item, index);
      return { ...preparePiece(stage, state, task, own, { isTogether, label: undefined }), item };
    });
  } catch (error) {
    if (!(error instanceof TemplateError || error instanceof TaskError)) throw error;
    const none = emptyPiece(stage, state, task, { scope, own: {}, label: null });
    if (isSkippedAnyway(task, scope)) return [{ ...none, result: SKIPPED }];
    return [{ ...none, result: failed(placed(task.loop.place, error.message)) }];
  }
}

export const SKIPPED: ModuleResult = { changed: false, skipped: true, skip_reason: 'Conditional result was False' };

function isSkippedAnyway({ settings }: Task, scope: Scope): boolean {
  try {
    return settings.when.some(({ expression }) => !holds(expression, scope));
  } catch {
    return false;
  }
}

export function loopVariables({ variable, indexVariable }: Loop, item: unknown, index: number): Variables {
  const own = { [variable]: item, ansible_loop_var: variable, ansible_index_var: indexVariable };
  return indexVariable === null ? own : { ...own, [indexVariable]: index };
}

/** @throws TemplateError, TaskError */
export function itemsOf({ over, flat }: Loop, scope: Scope): readonly unknown[] {
  const value = templated(over, scope);
  if (isMissing(value)) throw new TaskError(`${value.name} is not defined`);
  const items = flat && !Array.isArray(value) ? [value] : value;
  if (isDict(items)) return Object.entries(items).map(([key, one]) => ({ key, value: one }));
  if (!Array.isArray(items)) throw new TaskError(`a loop goes over a list, and this is ${repr(items)}`);
  const missing = items.find(isMissing);
  if (missing !== undefined) throw new TaskError(`${missing.name} is not defined`);
  return flat ? items.flat() : items;
}

function preparePiece(
  stage: Stage,
  state: HostState,
  task: Task,
  own: Variables,
  { isTogether, label }: { isTogether: boolean; label: null | undefined },
): Piece {
  const scope = scopeFor(stage, state, { vars: task.settings.vars, own, isTogether });
  const named = label === null ? null : labelOf(task.loop, own, scope);
  const unplaced = emptyPiece(stage, state, task, { scope, own, label: named });
  let empty = unplaced;
  try {
    if (!areMet(task.settings.when, scope)) return { ...unplaced, result: SKIPPED };
    empty = { ...unplaced, at: placeOf(stage, state, task, scope) };
    const { args, others } = argumentsOf(task, scope);
    const context = { ...empty.context, others };
    if (task.module.kind !== 'host') return { ...empty, args, context };
    return { ...empty, args, context, ...stepOf(stage, task, args, { ...empty, context }) };
  } catch (error) {
    if (error instanceof TemplateError) return { ...empty, result: failed(placed(task.place, error.message)) };
    if (error instanceof TaskError) return { ...empty, result: failed(error.message) };
    throw error;
  }
}

type Bound = Pick<Piece, 'scope' | 'own' | 'label'>;

function emptyPiece(stage: Stage, at: HostState, task: Task, { scope, own, label }: Bound): Piece {
  const { settings } = task;
  const { options } = stage.run;
  const checks = settings.checkMode === undefined ? options.check : flagOf(settings.checkMode, scope);
  const diff = settings.diff === undefined ? options.diff : flagOf(settings.diff, scope);
  const context: TaskContext = {
    check: checks,
    diff,
    others: {},
    evaluate: (expression) => {
      const value = evaluated(expression, scope);
      return isMissing(value) ? 'VARIABLE IS NOT DEFINED!' : value;
    },
    render: (template, how) =>
      how === undefined ? textOf(templated(template, scope)) : rendered(template, scope, how),
  };
  return { task, label, own, at, scope, checks, context, args: {}, result: null, step: null };
}

function labelOf(loop: Loop | null, own: Variables, scope: Scope): string {
  const item = loop === null ? null : own[loop.variable];
  try {
    return textOf(loop?.label === undefined ? item : templated(loop.label, scope));
  } catch {
    return textOf(item);
  }
}

export function areMet(conditions: readonly Condition[], scope: Scope): boolean {
  return conditions.every(({ expression, place }) => {
    try {
      return holds(expression, scope);
    } catch (error) {
      if (error instanceof TemplateError) throw new TaskError(placed(place, `${error.message} (in '${expression}')`));
      throw error;
    }
  });
}

export function failed(msg: string): ModuleResult {
  return { changed: false, failed: true, msg };
}

/** The arguments as the module's table types them, and what is beside it. */
function argumentsOf({ module, args }: Task, scope: Scope) {
  const values: Record<string, unknown> = {};
  const others: Record<string, unknown> = {};
  for (const [name, argument] of Object.entries(module.arguments)) values[name] = argument.default;
  for (const [name, written] of args) {
    const argument = Object.hasOwn(module.arguments, name) ? module.arguments[name] : undefined;
    const value = argument?.type === 'expressions' ? written.value : argumentValue(written.value, written.place, scope);
    if (value === OMIT || (value === null && argument?.type !== 'raw')) continue;
    if (argument === undefined) others[name] = value;
    else values[name] = typed(name, argument, value, written.place);
  }
  return { args: values, others };
}

function typed(name: string, argument: Argument, value: unknown, place: Place): unknown {
  const coerced = coerce(argument, value);
  if ('value' in coerced) return coerced.value;
  throw new TaskError(placed(place, `${name} is ${repr(value)}; expected ${coerced.expected}`));
}

function argumentValue(value: unknown, place: Place, scope: Scope): unknown {
  try {
    const result = templated(value, scope);
    if (isMissing(result)) throw new TemplateError(`${result.name} is not defined`);
    return result;
  } catch (error) {
    if (error instanceof TemplateError) throw new TaskError(placed(place, error.message));
    throw error;
  }
}

function stepOf(
  stage: Stage,
  task: Task,
  args: Readonly<Record<string, unknown>>,
  { at, scope, checks, context }: Pick<Piece, 'at' | 'scope' | 'checks' | 'context'>,
): Pick<Piece, 'step' | 'result'> {
  const module = task.module as HostModule;
  const text = module.step(args as never, hostContext(stage, module, args, context));
  if (typeof text === 'string') return { step: null, result: failed(text) };
  const environment = task.settings.environment.map((one) => templated(one, scope)).filter(isDict);
  const odd = environment.flatMap((one) => Object.keys(one)).find((name) => !/^[A-Za-z_]\w*$/.test(name));
  if (odd !== undefined) throw new TaskError(placed(task.place, `environment: '${odd}' is no name of a variable`));
  const setting = {
    name: task.name ?? task.moduleName,
    check: checks,
    diff: context.diff,
    user: userOf(task.settings, at, scope),
    // It would call the handler there.
    note: task.settings.delegateTo === undefined ? noteOf(task, scope) : null,
    environment: Object.fromEntries(
      environment.flatMap((one) => Object.entries(one).map(([key, value]) => [key, textOf(value)])),
    ),
  };
  return { step: taskStep(text, setting), result: null };
}

/** What is no command of the playbook's own says by itself when it changes something. */
function noteOf(task: Task, scope: Scope) {
  const names = task.notify.map((one) => textOf(templated(one, scope)));
  return names.length === 0 ? null : { text: noteText(names), isEarly: (task.module as HostModule).apart !== true };
}

export function hostContext(stage: Stage, module: HostModule, args: unknown, context: TaskContext) {
  const wanted = module.files?.(args as never) ?? [];
  return {
    ...context,
    file: (name: string) => {
      const folders = wanted.filter((one) => one.name === name).map(({ folder }) => folder);
      try {
        return stage.run.options.localFile(name, folders);
      } catch (error) {
        throw new TaskError(error instanceof Error ? error.message : String(error));
      }
    },
  };
}

/**
 * Prepares a task for one host: evaluates its conditions and arguments for each loop item, without side effects. If the
 * evaluation needs a result that is not available yet, {@link ResultPendingError} is thrown and the caller prepares the
 * task again later.
 */
import type { Step } from '../../transport/shell/script-step-types.ts';
import { coerceArgument } from '../definition/coerce-argument.ts';
import type { HostModule, TaskContext } from '../definition/module.ts';
import type { ModuleArgument } from '../definition/module-argument.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import type { Condition, Loop, SourcePosition, Task, Variables } from '../definition/playbook.ts';
import { buildTaskStep } from '../host-scripts/wrap-task-script.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { isDict, repr, toText } from '../jinja/python-values.ts';
import {
  evaluateCondition,
  evaluateExpression,
  evaluateFlag,
  expandTemplates,
  isUndefined,
  renderTemplate,
} from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState } from './host-state.ts';
import { recordPendingHandlers } from './pending-handlers.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { TaskError, withPosition } from './task-error.ts';
import { resolveDelegate, resolveTaskUser } from './task-host-and-user.ts';
import { OMIT } from './template-functions.ts';
import { createScope } from './variable-scope.ts';

/** One execution of a task: a single loop item, or the whole task if it has no loop. */
export interface Invocation {
  readonly task: Task;
  /** The loop item. Undefined if the task has no loop. */
  readonly item?: unknown;
  readonly label: string | null;
  readonly loopVars: Variables;
  /**
   * The host on which the task actually runs. With `delegate_to`, this is the delegate host instead of the host that
   * the task is for.
   */
  readonly executor: HostState;
  readonly scope: Scope;
  readonly isCheckMode: boolean;
  readonly context: TaskContext;
  readonly args: Readonly<Record<string, unknown>>;
  /** The result, if it is known without running anything because the task is skipped or invalid. Otherwise null. */
  readonly result: ModuleResult | null;
  /** The shell step to run. Set only for modules of the kind `host`. */
  readonly step: Step | null;
}

export interface PrepareOptions {
  readonly areHostsInSync: boolean;
}

/**
 * Evaluates a task's conditions and arguments for one host. Returns one invocation per loop item, or a single
 * invocation if the task has no loop.
 * @throws ResultPendingError if the task needs the result of a task that has not run yet
 */
export function prepareInvocations(
  playBatch: PlayBatch,
  state: HostState,
  task: Task,
  { areHostsInSync }: PrepareOptions,
): Invocation[] {
  const scope = createScope(playBatch, state, { vars: task.settings.vars, areHostsInSync });
  if (task.loop === null) return [prepareInvocation(playBatch, state, task, {}, { areHostsInSync, label: null })];
  try {
    // The loop expression may use a variable that is defined only if the task's `when` condition is true. If it throws
    // and the condition is false, the catch block skips the task instead of failing it.
    const items = resolveLoopItems(task.loop, scope);
    return items.map((item, index) => {
      const loopVars = buildLoopVariables(task.loop as Loop, item, index);
      return { ...prepareInvocation(playBatch, state, task, loopVars, { areHostsInSync, label: undefined }), item };
    });
  } catch (error) {
    if (!(error instanceof TemplateError || error instanceof TaskError)) throw error;
    const none = createInvocation(playBatch, state, task, { scope, loopVars: {}, label: null });
    if (isSkippedWithoutItem(task, scope)) return [{ ...none, result: SKIPPED }];
    return [{ ...none, result: failedResult(withPosition(task.loop.place, error.message)) }];
  }
}

export const SKIPPED: ModuleResult = { changed: false, skipped: true, skip_reason: 'Conditional result was False' };

function isSkippedWithoutItem({ settings }: Task, scope: Scope): boolean {
  try {
    return settings.when.some(({ expression }) => !evaluateCondition(expression, scope));
  } catch {
    return false;
  }
}

export function buildLoopVariables({ variable, indexVariable }: Loop, item: unknown, index: number): Variables {
  const loopVars = { [variable]: item, ansible_loop_var: variable, ansible_index_var: indexVariable };
  return indexVariable === null ? loopVars : { ...loopVars, [indexVariable]: index };
}

/**
 * Evaluates a task's loop expression and returns the items to loop over.
 * @throws TemplateError, TaskError
 */
export function resolveLoopItems({ over, flat }: Loop, scope: Scope): readonly unknown[] {
  const value = expandTemplates(over, scope);
  if (isUndefined(value)) throw new TaskError(`${value.name} is not defined`);
  const items = flat && !Array.isArray(value) ? [value] : value;
  if (isDict(items)) return Object.entries(items).map(([key, item]) => ({ key, value: item }));
  if (!Array.isArray(items)) throw new TaskError(`a loop requires a list, but got ${repr(items)}`);
  const missing = items.find(isUndefined);
  if (missing !== undefined) throw new TaskError(`${missing.name} is not defined`);
  return flat ? items.flat() : items;
}

function prepareInvocation(
  playBatch: PlayBatch,
  state: HostState,
  task: Task,
  loopVars: Variables,
  { areHostsInSync, label }: { areHostsInSync: boolean; label: null | undefined },
): Invocation {
  const scope = createScope(playBatch, state, { vars: task.settings.vars, loopVars, areHostsInSync });
  const named = label === null ? null : formatItemLabel(task.loop, loopVars, scope);
  const initial = createInvocation(playBatch, state, task, { scope, loopVars, label: named });
  let invocation = initial;
  try {
    if (!areConditionsMet(task.settings.when, scope)) return { ...initial, result: SKIPPED };
    invocation = { ...initial, executor: resolveDelegate(playBatch, state, task, scope) };
    const { args, extraArguments } = resolveArguments(task, scope);
    const context = { ...invocation.context, extraArguments };
    if (task.module.kind !== 'host') return { ...invocation, args, context };
    return { ...invocation, args, context, ...buildStep(playBatch, task, args, { ...invocation, context }) };
  } catch (error) {
    if (error instanceof TemplateError)
      return { ...invocation, result: failedResult(withPosition(task.place, error.message)) };
    if (error instanceof TaskError) return { ...invocation, result: failedResult(error.message) };
    throw error;
  }
}

type LoopBinding = Pick<Invocation, 'scope' | 'loopVars' | 'label'>;

function createInvocation(
  playBatch: PlayBatch,
  executor: HostState,
  task: Task,
  { scope, loopVars, label }: LoopBinding,
): Invocation {
  const { settings } = task;
  const { options } = playBatch.run;
  const isCheckMode = settings.checkMode === undefined ? options.check : evaluateFlag(settings.checkMode, scope);
  const diff = settings.diff === undefined ? options.diff : evaluateFlag(settings.diff, scope);
  const context: TaskContext = {
    check: isCheckMode,
    diff,
    extraArguments: {},
    evaluate: (expression) => {
      const value = evaluateExpression(expression, scope);
      return isUndefined(value) ? 'VARIABLE IS NOT DEFINED!' : value;
    },
    render: (template, renderOptions) =>
      renderOptions === undefined
        ? toText(expandTemplates(template, scope))
        : renderTemplate(template, scope, renderOptions),
  };
  return { task, label, loopVars, executor, scope, isCheckMode, context, args: {}, result: null, step: null };
}

function formatItemLabel(loop: Loop | null, loopVars: Variables, scope: Scope): string {
  const item = loop === null ? null : loopVars[loop.variable];
  try {
    return toText(loop?.label === undefined ? item : expandTemplates(loop.label, scope));
  } catch {
    return toText(item);
  }
}

export function areConditionsMet(conditions: readonly Condition[], scope: Scope): boolean {
  return conditions.every(({ expression, place }) => {
    try {
      return evaluateCondition(expression, scope);
    } catch (error) {
      if (error instanceof TemplateError)
        throw new TaskError(withPosition(place, `${error.message} (in '${expression}')`));
      throw error;
    }
  });
}

export function failedResult(msg: string): ModuleResult {
  return { changed: false, failed: true, msg };
}

/**
 * Expands the templates in a task's arguments and converts the values to the types that the module declares. Undeclared
 * arguments are returned separately.
 */
function resolveArguments({ module, args }: Task, scope: Scope) {
  const values: Record<string, unknown> = {};
  const extraArguments: Record<string, unknown> = {};
  for (const [name, argument] of Object.entries(module.arguments)) values[name] = argument.default;
  for (const [name, written] of args) {
    const argument = Object.hasOwn(module.arguments, name) ? module.arguments[name] : undefined;
    const value =
      argument?.type === 'expressions' ? written.value : expandArgument(written.value, written.place, scope);
    if (value === OMIT || (value === null && argument?.type !== 'raw')) continue;
    if (argument === undefined) extraArguments[name] = value;
    else values[name] = coerceOrThrow(name, argument, value, written.place);
  }
  return { args: values, extraArguments };
}

function coerceOrThrow(name: string, argument: ModuleArgument, value: unknown, place: SourcePosition): unknown {
  const coerced = coerceArgument(argument, value);
  if ('value' in coerced) return coerced.value;
  throw new TaskError(withPosition(place, `invalid value ${repr(value)} for ${name}; expected ${coerced.expected}`));
}

function expandArgument(value: unknown, place: SourcePosition, scope: Scope): unknown {
  try {
    const result = expandTemplates(value, scope);
    if (isUndefined(result)) throw new TemplateError(`${result.name} is not defined`);
    return result;
  } catch (error) {
    if (error instanceof TemplateError) throw new TaskError(withPosition(place, error.message));
    throw error;
  }
}

function buildStep(
  playBatch: PlayBatch,
  task: Task,
  args: Readonly<Record<string, unknown>>,
  { executor, scope, isCheckMode, context }: Pick<Invocation, 'executor' | 'scope' | 'isCheckMode' | 'context'>,
): Pick<Invocation, 'step' | 'result'> {
  const module = task.module as HostModule;
  const text = module.step(args as never, createHostContext(playBatch, module, args, context));
  if (typeof text === 'string') return { step: null, result: failedResult(text) };
  const environment = task.settings.environment.map((item) => expandTemplates(item, scope)).filter(isDict);
  const invalidName = environment.flatMap((item) => Object.keys(item)).find((name) => !/^[A-Za-z_]\w*$/.test(name));
  if (invalidName !== undefined)
    throw new TaskError(withPosition(task.place, `environment: invalid variable name '${invalidName}'`));
  const stepOptions = {
    name: task.name ?? task.moduleName,
    check: isCheckMode,
    diff: context.diff,
    user: resolveTaskUser(task.settings, executor, scope),
    // Do not save the names of notified handlers for a task with `delegate_to`. The names would be saved on the
    // delegate host, so the handlers would later run there.
    handlerRecord: task.settings.delegateTo === undefined ? buildHandlerRecord(task, scope) : null,
    environment: Object.fromEntries(
      environment.flatMap((item) => Object.entries(item).map(([key, value]) => [key, toText(value)])),
    ),
  };
  return { step: buildTaskStep(text, stepOptions), result: null };
}

/**
 * Builds shell code that records on the host which handlers a task notifies, so that they are not lost if the playbook
 * is interrupted. For modules marked `hostLocal`, such as `copy`, the code runs when the task reports a change. For all
 * other modules, it runs before the task.
 */
function buildHandlerRecord(task: Task, scope: Scope) {
  const names = task.notify.map((item) => toText(expandTemplates(item, scope)));
  return names.length === 0
    ? null
    : { text: recordPendingHandlers(names), isEarly: (task.module as HostModule).hostLocal !== true };
}

export function createHostContext(playBatch: PlayBatch, module: HostModule, args: unknown, context: TaskContext) {
  const requiredFiles = module.files?.(args as never) ?? [];
  return {
    ...context,
    file: (name: string) => {
      const folders = requiredFiles.filter((candidate) => candidate.name === name).map(({ folder }) => folder);
      try {
        return playBatch.run.options.localFile(name, folders);
      } catch (error) {
        throw new TaskError(error instanceof Error ? error.message : String(error));
      }
    },
  };
}

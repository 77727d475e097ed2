/**
 * Prepares a task for one host: evaluates its conditions and arguments for each loop item, without side effects. If the
 * evaluation needs a result that is not available yet, {@link ResultPendingError} is thrown and the caller prepares the
 * task again later.
 */
import { dirname, resolve } from 'node:path';
import { describeLimit } from '../../../model/input-limits.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import { coerceArgument } from '../definition/coerce-argument.ts';
import type { HostModule, TaskContext } from '../definition/module.ts';
import type { ModuleArgument } from '../definition/module-argument.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import type { Condition, Loop, SourcePosition, Task, Variables, WrittenArgument } from '../definition/playbook.ts';
import { buildTaskStep } from '../host-scripts/wrap-task-script.ts';
import type { Scope } from '../jinja/evaluate.ts';
import { describeValue, getEntries, isDict, toItems, toText } from '../jinja/python-values.ts';
import {
  evaluateCondition,
  evaluateExpression,
  expandToData,
  expandToText,
  isUndefined,
  renderTemplate,
} from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { createTaskAllowance, isOutOfSteps } from '../jinja/work-limits.ts';
import { listSearchFolders } from '../local-files.ts';
import { PLAYBOOK_LIMITS } from '../playbook-limits.ts';
import { type HostState, isLocal } from './host-state.ts';
import { recordPendingHandlers } from './pending-handlers.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { resolveLogin } from './task-connection.ts';
import { evaluateKeyword, TaskError, withPosition } from './task-error.ts';
import { resolveDelegate, resolveTaskUser } from './task-host-and-user.ts';
import { OMIT } from './template-functions.ts';
import { createScope, ResultPendingError } from './variable-scope.ts';

/** One execution of a task: a single loop item, or the whole task if it has no loop. */
export interface Invocation {
  readonly task: Task;
  /** The loop item. Undefined if the task has no loop. */
  readonly item?: unknown;
  /** The text that names the loop item. Null if the invocation stands for the whole task. */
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
  /** Set if a template or an argument has an error. `failed_when` and `until` cannot undo such a failure. */
  readonly isInvalid?: true;
  /** The handlers to notify if the task changes something. */
  readonly notify: readonly string[];
  /** Whether the step may write the marker files of these handlers. */
  readonly writesMarkers?: boolean;
  /** Set for a loop item that depends on the results of earlier items. Call it when these items have run. */
  readonly prepareLater?: () => Invocation;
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
  const withinAllowance = createTaskAllowance();
  const bind = (loopVars: Variables): Invocation => {
    const scope = createScope(playBatch, state, {
      vars: task.settings.vars,
      loopVars,
      areHostsInSync,
      task,
    });
    return createInvocation(playBatch, state, task, scope, loopVars);
  };
  const prepare = (loopVars: Variables): Invocation =>
    withinAllowance(() => prepareInvocation(playBatch, bind(loopVars)));
  const { loop } = task;
  if (loop === null) return [prepare({})];
  const scope = createScope(playBatch, state, { vars: task.settings.vars, areHostsInSync, task });
  try {
    const invocations: Invocation[] = [];
    for (const [index, item] of withinAllowance(() => resolveLoopItems(loop, scope)).entries()) {
      const loopVars = buildLoopVariables(loop, item, index);
      const prepared = index === 0 ? prepare(loopVars) : prepareIfIndependent(state, task, () => prepare(loopVars));
      invocations.push(prepared ?? { ...bind(loopVars), prepareLater: () => prepare(loopVars) });
      if (prepared?.label === null) return [prepared];
    }
    return invocations;
  } catch (error) {
    if (!(error instanceof TemplateError || error instanceof TaskError)) throw error;
    // The loop expression may use a variable that is defined only if the task's `when` condition is true.
    if (isSkippedWithoutItem(task, scope)) return [{ ...bind({}), result: SKIPPED }];
    return [{ ...bind({}), result: failedResult(withPosition(loop.place, error.message)), isInvalid: true }];
  }
}

/** Prepares a loop item. Returns null if the item can see what earlier items stored with `set_fact` or `register`. */
function prepareIfIndependent(
  state: HostState,
  { module, register }: Task,
  prepare: () => Invocation,
): Invocation | null {
  if (module.name === 'set_fact') return null;
  if (register === null || state.pending.has(register)) return prepare();
  state.pending.add(register);
  try {
    return prepare();
  } catch (error) {
    if (error instanceof ResultPendingError && error.variable === register) return null;
    throw error;
  } finally {
    state.pending.delete(register);
  }
}

export const SKIPPED: ModuleResult = { changed: false, skipped: true, skip_reason: 'Conditional result was False' };

export function isSkippedWithoutItem({ settings }: Pick<Task, 'settings'>, scope: Scope): boolean {
  try {
    return settings.when.some(({ expression }) => !evaluateCondition(expression, scope));
  } catch (error) {
    if (error instanceof ResultPendingError) throw error;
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
export function resolveLoopItems({ over, keyword }: Loop, scope: Scope): readonly unknown[] {
  const items = toLoopItems(keyword, expandToData(over, scope));
  const limit = PLAYBOOK_LIMITS.loopItems;
  if (items.length > limit) throw new TaskError(`the loop has ${describeLimit(limit, 'items')}`);
  return items;
}

function toLoopItems(keyword: Loop['keyword'], value: unknown): readonly unknown[] {
  if (keyword === 'with_dict' || (keyword === 'loop' && isDict(value))) {
    return [value].flat().flatMap((dict) => {
      if (!isDict(dict)) throw new TaskError(`with_dict requires a mapping, but got ${describeValue(dict)}`);
      return getEntries(dict).map(([key, item]) => ({ key, value: item }));
    });
  }
  if (keyword === 'with_items') return value === null ? [] : isDict(value) ? toItems(value) : [value].flat(2);
  if (!Array.isArray(value)) throw new TaskError(`a loop requires a list, but got ${describeValue(value)}`);
  return value;
}

function prepareInvocation(playBatch: PlayBatch, bound: Invocation): Invocation {
  const { task, scope, loopVars } = bound;
  const initial = { ...bound, label: task.loop === null ? null : formatItemLabel(task.loop, loopVars, scope) };
  try {
    if (!areConditionsMet(task.settings.when, scope)) return { ...initial, result: SKIPPED };
    const earlier = playBatch.overLimit.get(task);
    if (earlier !== undefined) return { ...initial, label: null, result: failedResult(earlier), isInvalid: true };
    const target = resolveDelegate(playBatch, bound.executor, task, scope);
    const { args, extraArguments } = resolveArguments(task, scope);
    const notify = task.notify.flatMap((name) => [expandToData(name, scope)].flat().map(toText));
    const invocation = { ...initial, args, notify, context: { ...initial.context, extraArguments } };
    return task.module.kind === 'host' || task.module.kind === 'access'
      ? prepareForHost(playBatch, invocation, target)
      : invocation;
  } catch (error) {
    if (!(error instanceof TemplateError || error instanceof TaskError)) throw error;
    const message = error instanceof TaskError ? error.message : withPosition(task.place, error.message);
    return createInvalid(playBatch, initial, message);
  }
}

/** @param target - the task's own host, or the host in `delegate_to` */
function prepareForHost(playBatch: PlayBatch, invocation: Invocation, target: HostState): Invocation {
  const { task, scope, loopVars } = invocation;
  // The connection variables of a delegated task are those of the delegate.
  const targetScope =
    target === invocation.executor ? scope : createScope(playBatch, target, { vars: task.settings.vars, loopVars });
  const executor = resolveLogin(playBatch, target, task, targetScope);
  if (task.module.name === 'reboot' && isLocal(executor))
    throw new TemplateError('reboot cannot use a local connection, because it would restart this machine');
  if (task.module.kind === 'access') return { ...invocation, executor };
  // Only root can write marker files. On another machine, they would make the handlers run there.
  const { become, user } = executor.host.connection;
  const isRoot = become !== 'none' || (user ?? 'root') === 'root';
  const writesMarkers =
    isRoot && task.settings.delegateTo === undefined && executor.handlerMarkers === target.handlerMarkers;
  const ready = { ...invocation, executor, writesMarkers };
  return { ...ready, ...buildStep(playBatch, ready, resolveTaskUser(task.settings, executor, targetScope)) };
}

function createInvalid({ overLimit }: PlayBatch, invocation: Invocation, message: string): Invocation {
  const invalid = { ...invocation, result: failedResult(message), isInvalid: true } as const;
  if (!isOutOfSteps()) return invalid;
  overLimit.set(invocation.task, `${message} (on ${invocation.executor.host.name})`);
  return { ...invalid, label: null };
}

function createInvocation(
  playBatch: PlayBatch,
  executor: HostState,
  task: Task,
  scope: Scope,
  loopVars: Variables,
): Invocation {
  const { settings } = task;
  const { options } = playBatch.run;
  const isCheckMode =
    settings.checkMode === undefined ? options.check : evaluateKeyword(task, settings.checkMode, scope);
  const diff = settings.diff === undefined ? options.diff : evaluateKeyword(task, settings.diff, scope);
  const context: TaskContext = {
    check: isCheckMode,
    diff,
    extraArguments: {},
    evaluate: (expression) => {
      const value = evaluateExpression(expression, scope);
      return isUndefined(value) ? 'VARIABLE IS NOT DEFINED!' : value;
    },
    render: (template, renderOptions) =>
      renderOptions === undefined ? expandToText(template, scope) : renderTemplate(template, scope, renderOptions),
  };
  const item = task.loop === null ? undefined : loopVars[task.loop.variable];
  const unprepared = { label: null, args: {}, notify: [], result: null, step: null };
  return { task, item, loopVars, executor, scope, isCheckMode, context, ...unprepared };
}

function formatItemLabel({ variable, label }: Loop, loopVars: Variables, scope: Scope): string {
  try {
    return label === undefined ? toText(loopVars[variable]) : expandToText(label, scope);
  } catch (error) {
    if (error instanceof TemplateError) return toText(loopVars[variable]);
    throw error;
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
    const value = argument?.type === 'expressions' ? written.value : expandArgument(written, argument, scope);
    if (isOmitted(value, argument)) {
      if (argument?.required)
        throw new TaskError(withPosition(written.place, `${module.name} requires a value for '${name}'`));
      continue;
    }
    if (argument === undefined) extraArguments[name] = value;
    else values[name] = coerceOrThrow(name, argument, value, written.place);
  }
  return { args: values, extraArguments };
}

function isOmitted(value: unknown, argument: ModuleArgument | undefined): boolean {
  return value === OMIT || (value === null && argument !== undefined && argument.type !== 'raw');
}

function coerceOrThrow(name: string, argument: ModuleArgument, value: unknown, place: SourcePosition): unknown {
  const coerced = coerceArgument(argument, value);
  if ('value' in coerced) return coerced.value;
  throw new TaskError(
    withPosition(place, `invalid value ${describeValue(value)} for ${name}; expected ${coerced.expected}`),
  );
}

function expandArgument(
  { value, place }: WrittenArgument,
  argument: ModuleArgument | undefined,
  scope: Scope,
): unknown {
  const { type = 'dict' } = argument ?? {};
  // Ansible would turn JSON in `content` into a mapping and back, which changes its layout.
  const keepsText = type === 'raw' ? isJson : () => type !== 'list' && type !== 'dict';
  try {
    return expandToData(value, scope, { keepsText, omit: OMIT });
  } catch (error) {
    if (error instanceof TemplateError) throw new TaskError(withPosition(place, error.message));
    throw error;
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function buildStep(
  playBatch: PlayBatch,
  invocation: Invocation,
  user: string | null,
): Pick<Invocation, 'step' | 'result'> {
  const { task, args, scope, isCheckMode, context } = invocation;
  const text = (task.module as HostModule).step(args as never, createHostContext(playBatch, invocation));
  if (typeof text === 'string')
    throw new TaskError(/^\S+:\d+:\d+: /.test(text) ? text : withPosition(task.place, text));
  const stepOptions = {
    name: task.name ?? task.moduleName,
    check: isCheckMode,
    diff: context.diff,
    user,
    // As in Ansible, a local task starts in the folder of its playbook.
    folder: isLocal(invocation.executor) ? resolve(dirname(playBatch.play.place.file)) : undefined,
    handlerRecord: buildHandlerRecord(invocation),
    environment: resolveEnvironment(task, scope),
  };
  return { step: buildTaskStep(text, stepOptions), result: null };
}

function resolveEnvironment({ settings }: Task, scope: Scope): Record<string, string> {
  const layers = settings.environment.flatMap((item) => expandToData(item, scope, { omit: OMIT }));
  const entries = layers.flatMap((layer) => {
    if (isDict(layer)) return Object.entries(layer);
    if (layer === null || layer === '' || layer === OMIT) return [];
    throw new TemplateError(`environment requires a mapping, but got ${describeValue(layer)}`);
  });
  const invalid = entries.find(([name]) => !/^[A-Za-z_]\w*$/.test(name));
  if (invalid !== undefined) throw new TemplateError(`environment: invalid variable name '${invalid[0]}'`);
  return Object.fromEntries(entries.map(([name, value]) => [name, toText(value)]));
}

/**
 * Builds shell code that records on the host which handlers a task notifies, so that they are not lost if the playbook
 * is interrupted. For modules marked `hostLocal`, such as `copy`, the code runs when the task reports a change. For all
 * other modules, it runs before the task.
 */
function buildHandlerRecord({ task, notify, writesMarkers }: Invocation) {
  return notify.length === 0 || !writesMarkers
    ? null
    : { text: recordPendingHandlers(notify), isEarly: (task.module as HostModule).hostLocal !== true };
}

export function createHostContext({ play, run }: PlayBatch, { task, args, context }: Invocation) {
  const requiredFiles = (task.module as HostModule).files?.(args as never) ?? [];
  return {
    ...context,
    file: (name: string) => {
      const { folder = 'files' } = requiredFiles.find((candidate) => candidate.name === name) ?? {};
      const folders = listSearchFolders(folder, [task.place.file, play.place.file, run.playbook.file]);
      try {
        return run.options.localFile(
          name,
          folders,
          folder === 'templates' ? PLAYBOOK_LIMITS.templateSource : undefined,
        );
      } catch (error) {
        throw new TaskError(withPosition(task.place, error instanceof Error ? error.message : String(error)));
      }
    },
  };
}

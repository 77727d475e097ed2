/**
 * Runs the tasks that cannot be batched with other tasks: tasks with `run_once` or `delegate_to`, and tasks that
 * operate on the LVS cluster.
 */
import { formatWithHints, toHostFailure } from '../../reach/host-failure.ts';
import type { ClusterModule } from '../definition/module.ts';
import { MODULE_EXIT_CODES, type ModuleResult } from '../definition/module-result.ts';
import type { Task } from '../definition/playbook.ts';
import { executeTasks, type PreparedTask, type ReportResult } from './execute-tasks.ts';
import type { HostState } from './host-state.ts';
import { OrderedReporter } from './ordered-result-reporter.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { failedResult, type Invocation, prepareInvocations } from './prepare-task.ts';
import { evaluateKeyword } from './task-error.ts';
import { getDisplayName } from './task-names.ts';
import { createScope } from './variable-scope.ts';

export async function runStandaloneTask(
  playBatch: PlayBatch,
  hosts: readonly HostState[],
  task: Task,
  isHandler = false,
): Promise<void> {
  const [first] = hosts;
  if (first === undefined) return;
  const isOnce =
    task.module.once ??
    evaluateKeyword(task, task.settings.runOnce, createScope(playBatch, first, { vars: task.settings.vars }));
  const runners = isOnce ? [first] : hosts;
  const { emit } = playBatch.run.options;
  const name = getDisplayName(playBatch, hosts, task);
  const reporter = new OrderedReporter(
    [{ name, handler: isHandler, place: task.place }],
    runners.map(({ host }) => host.name),
    emit,
  );
  const createReporter =
    ({ host }: HostState): ReportResult =>
    (_task, status, result, item) => {
      const event = { type: 'result' as const, host: host.name, task: name, status, result };
      reporter.report(0, item === undefined ? event : { ...event, item });
    };
  if (task.module.kind === 'cluster') await runForCluster(playBatch, runners, task, createReporter);
  else await Promise.all(runners.map((state) => runForHost(playBatch, state, task, createReporter(state))));
  if (isOnce) shareResult(first, hosts, task);
}

/**
 * Copies the outcome of a `run_once` task from the host that ran it to the other hosts: the `register` variable, the
 * variables from `set_fact` and any failure.
 */
function shareResult(first: HostState, hosts: readonly HostState[], { register, module, args }: Task): void {
  const names = [...(register === null ? [] : [register]), ...(module.name === 'set_fact' ? args.keys() : [])];
  for (const state of hosts) {
    if (state === first) continue;
    for (const name of names) if (first.registered.has(name)) state.registered.set(name, first.registered.get(name));
    if (first.status !== 'ok') Object.assign(state, { status: first.status, failure: first.failure });
  }
}

async function runForHost(playBatch: PlayBatch, state: HostState, task: Task, report: ReportResult): Promise<void> {
  const invocations = prepareInvocations(playBatch, state, task, { areHostsInSync: true });
  await executeTasks(playBatch, state, [{ task, invocations }], { report });
}

/**
 * Runs a task that operates on the LVS cluster. The hosts that meet the task's `when` condition are grouped by
 * identical arguments, and the module is called once per group.
 */
async function runForCluster(
  playBatch: PlayBatch,
  hosts: readonly HostState[],
  task: Task,
  createReporter: (state: HostState) => ReportResult,
): Promise<void> {
  const prepared = hosts.map((state) => ({
    state,
    invocations: prepareInvocations(playBatch, state, task, { areHostsInSync: true }),
  }));
  const pending = prepared.flatMap(({ state, invocations }) =>
    invocations[0]?.result === null ? [{ state, invocation: invocations[0] }] : [],
  );
  const results = new Map<string, ModuleResult>();
  for (const sameArguments of Map.groupBy(pending, ({ invocation }) => JSON.stringify(invocation.args)).values())
    for (const [host, result] of await runClusterModule(playBatch, task, sameArguments)) results.set(host, result);
  await Promise.all(
    prepared.map(({ state, invocations }) => {
      const missing = failedResult('the module returned no result for this host');
      const done = invocations
        .slice(0, 1)
        .map((invocation) => ({ ...invocation, result: invocation.result ?? results.get(state.host.name) ?? missing }));
      return executeTasks(playBatch, state, [{ task, invocations: done } satisfies PreparedTask], {
        report: createReporter(state),
      });
    }),
  );
}

async function runClusterModule(
  playBatch: PlayBatch,
  { module, loop }: Task,
  pending: readonly { readonly state: HostState; readonly invocation: Invocation }[],
): Promise<ReadonlyMap<string, ModuleResult>> {
  const [first] = pending;
  const names = pending.map(({ state }) => state.host.name);
  const all = (result: ModuleResult) => new Map(names.map((name) => [name, result]));
  const { cluster } = playBatch.run.options;
  if (first === undefined) return new Map();
  if (loop !== null)
    return all(failedResult(`${module.name} cannot be used with a loop, because it runs for all hosts at once`));
  if (cluster === null) return all(failedResult(`${module.name} requires a topology: pass one with -t FILE`));
  try {
    return await (module as ClusterModule).run(first.invocation.args as never, {
      ...first.invocation.context,
      hosts: names,
      cluster,
    });
  } catch (error) {
    const message = formatWithHints(toHostFailure(names.join(', '), error));
    const code = MODULE_EXIT_CODES.find((candidate) => candidate === (error as { readonly code?: unknown }).code);
    return all({ ...failedResult(message), ...(code ? { exit_code: code } : {}) });
  }
}

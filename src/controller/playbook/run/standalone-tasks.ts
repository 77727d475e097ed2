/** Tasks that are not each host's own: run_once, delegate_to, and the modules that work on the whole cluster. */
import { failureOf } from '../../cluster/failure.ts';
import { type ClusterModule, type ModuleResult, OWN_CODES } from '../definition/module.ts';
import type { Task } from '../definition/playbook.ts';
import { flagOf } from '../jinja/template.ts';
import { type Prepared, perform, type Tell } from './execute-tasks.ts';
import type { HostState } from './host-state.ts';
import { Board } from './ordered-reporter.ts';
import { failed, type Piece, preparePieces } from './prepare-task.ts';
import type { Stage } from './run-context.ts';
import { shownName } from './task-names.ts';
import { scopeFor } from './variable-scope.ts';

export async function runAlone(
  stage: Stage,
  hosts: readonly HostState[],
  task: Task,
  isHandler = false,
): Promise<void> {
  const [first] = hosts;
  if (first === undefined) return;
  const isOnce =
    task.module.once ?? flagOf(task.settings.runOnce, scopeFor(stage, first, { vars: task.settings.vars }));
  const own = isOnce ? [first] : hosts;
  const { emit } = stage.run.options;
  const name = shownName(stage, hosts, task);
  const board = new Board(
    [{ name, handler: isHandler, place: task.place }],
    own.map(({ host }) => host.name),
    emit,
  );
  const tellOf =
    ({ host }: HostState): Tell =>
    (_task, status, result, item) => {
      const told = { type: 'result' as const, host: host.name, task: name, status, result };
      board.tell(0, item === undefined ? told : { ...told, item });
    };
  if (task.module.kind === 'cluster') await runForCluster(stage, own, task, tellOf);
  else await Promise.all(own.map((state) => runFor(stage, state, task, tellOf(state))));
  if (isOnce) share(first, hosts, task);
}

/** What one host has found out is known to all; what it failed by, too. */
function share(first: HostState, hosts: readonly HostState[], { register, module, args }: Task): void {
  const names = [...(register === null ? [] : [register]), ...(module.name === 'set_fact' ? args.keys() : [])];
  for (const state of hosts) {
    if (state === first) continue;
    for (const name of names) if (first.known.has(name)) state.known.set(name, first.known.get(name));
    if (first.status !== 'ok') Object.assign(state, { status: first.status, failure: first.failure });
  }
}

async function runFor(stage: Stage, state: HostState, task: Task, tell: Tell): Promise<void> {
  const pieces = preparePieces(stage, state, task, { isTogether: true });
  await perform(stage, state, [{ task, pieces }], { tell });
}

/** All hosts whose condition holds at once, as far as their arguments are the same. */
async function runForCluster(
  stage: Stage,
  hosts: readonly HostState[],
  task: Task,
  tellOf: (state: HostState) => Tell,
): Promise<void> {
  const prepared = hosts.map((state) => ({ state, pieces: preparePieces(stage, state, task, { isTogether: true }) }));
  const asked = prepared.flatMap(({ state, pieces }) =>
    pieces[0]?.result === null ? [{ state, piece: pieces[0] }] : [],
  );
  const results = new Map<string, ModuleResult>();
  for (const alike of Map.groupBy(asked, ({ piece }) => JSON.stringify(piece.args)).values())
    for (const [host, result] of await clusterResults(stage, task, alike)) results.set(host, result);
  await Promise.all(
    prepared.map(({ state, pieces }) => {
      const missing = failed('nothing was said of this host');
      const done = pieces
        .slice(0, 1)
        .map((piece) => ({ ...piece, result: piece.result ?? results.get(state.host.name) ?? missing }));
      return perform(stage, state, [{ task, pieces: done } satisfies Prepared], { tell: tellOf(state) });
    }),
  );
}

async function clusterResults(
  stage: Stage,
  { module, loop }: Task,
  asked: readonly { readonly state: HostState; readonly piece: Piece }[],
): Promise<ReadonlyMap<string, ModuleResult>> {
  const [first] = asked;
  const names = asked.map(({ state }) => state.host.name);
  const all = (result: ModuleResult) => new Map(names.map((name) => [name, result]));
  const { cluster } = stage.run.options;
  if (first === undefined) return new Map();
  if (loop !== null) return all(failed(`${module.name} is for all hosts at once and takes no loop`));
  if (cluster === null) return all(failed(`${module.name} needs the topology: give it by -t`));
  try {
    return await (module as ClusterModule).run(first.piece.args as never, {
      ...first.piece.context,
      hosts: names,
      cluster,
    });
  } catch (error) {
    const { message, hints } = failureOf(names.join(', '), error);
    const code = OWN_CODES.find((one) => one === (error as { readonly code?: unknown }).code);
    return all({ ...failed([message, ...hints].join('. ')), ...(code ? { exit_code: code } : {}) });
  }
}

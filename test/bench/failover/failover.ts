/**
 * Measures what clients lose when the MASTER fails. Compares lvs-agent with keepalived in one run in a dedicated lab,
 * with the same kernels, timers, checks and load.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { enforcePromises, formatGoal } from '../goal.ts';
import { buildThisTree } from '../subject.ts';
import { type FailoverResults, measureMode } from './measure.ts';
import { parseOptions, USAGE } from './options.ts';
import { type BenchPlan, FAULT_DESCRIPTIONS } from './plan.ts';
import { buildRows, evaluateCpuStressGoals, evaluateGoals, evaluateSyncPromise } from './summary.ts';
import { formatCpuStress, formatTable } from './table.ts';

export async function benchFailover(args: readonly string[]): Promise<void> {
  const plan = parseOptionsOrExit(args);
  await buildThisTree();
  const results: FailoverResults = {
    rounds: [],
    busy: [],
    isOver: createStopCondition(plan),
    note: (text) => console.error(text),
  };
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-bench-'));
  try {
    for (const mode of plan.modes) if (!results.isOver()) await measureMode(plan, mode, folder, results);
  } catch (error) {
    // Still print the results collected so far.
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
  await rm(folder, { recursive: true, force: true });
  print(plan, results);
}

function parseOptionsOrExit(args: readonly string[]): BenchPlan {
  try {
    return parseOptions(args);
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n${USAGE}`);
    return process.exit(5);
  }
}

/** Ctrl-C lets the current round finish, so that the results are printed and the lab is stopped. */
function createStopCondition({ withinMs }: BenchPlan): () => boolean {
  const untilMs = performance.now() + withinMs;
  let isInterrupted = false;
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      isInterrupted = true;
      console.error('stopping after the current round');
    });
  return () => isInterrupted || performance.now() > untilMs;
}

function print(plan: BenchPlan, { rounds, busy }: FailoverResults): void {
  const rows = buildRows(rounds);
  const goals = [...evaluateGoals(rows), ...evaluateSyncPromise(rounds), ...evaluateCpuStressGoals(busy)];
  enforcePromises(goals);
  if (plan.json) {
    const machine = { processors: cpus().length, model: cpus()[0]?.model ?? '' };
    console.log(JSON.stringify({ at: new Date().toISOString(), machine, plan, rows, busy, goals, rounds }));
    return;
  }
  const faults = new Set(rows.map(({ fault }) => fault));
  console.log(`\n${[...faults].map((fault) => `${fault}: ${FAULT_DESCRIPTIONS[fault]}`).join('\n')}\n`);
  console.log(formatTable(rows));
  for (const item of busy) console.log(formatCpuStress(item));
  console.log(`\n${goals.map(formatGoal).join('\n')}`);
}

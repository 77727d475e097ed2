/**
 * Measures the cost of health checks. Compares lvs-agent with keepalived on an otherwise idle kernel, then measures the
 * prober's throughput on one core shared with the VRRP process.
 */

import { resolve } from 'node:path';
import { execa } from 'execa';
import { runInUml } from '../../lab/uml/boot.ts';
import { WITH_OWN_PROC } from '../../sandbox/sandbox.ts';
import { formatGoal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { buildThisTree } from '../subject.ts';
import { getSubjectEnvironment } from '../subject-path.ts';
import type { CheckRound, RateRound } from './results.ts';
import { buildRows, evaluateCostGoals, evaluateGoals } from './summary.ts';
import { formatTable } from './table.ts';

const DEFAULTS = { rounds: 3, checks: 500, rate: 10_000, seconds: 15, minutes: 12, jit: 1 };

const USAGE = `npm run bench -- checks [--rounds N] [--checks N] [--rate N] [--seconds N] [--minutes N] [--jit 0]
    [--release VERSION] [--json]
Compares the cost of TCP and HTTP checks in lvs-agent and keepalived in one virtual machine. Then runs TCP checks at a
high rate on one local core, shared with the VRRP process (requires root). Takes about six minutes.
  --rounds   rounds of the comparison; 0 skips it (default ${DEFAULTS.rounds})
  --checks   checks per second in the comparison (default ${DEFAULTS.checks})
  --rate     checks per second on one core; 0 skips this part (default ${DEFAULTS.rate})
  --seconds  duration of each measurement (default ${DEFAULTS.seconds})
  --minutes  timeout for each part (default ${DEFAULTS.minutes})
  --jit      0 runs the agent of the comparison with --jitless, as under SELinux`;

export async function benchChecks(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const timeoutMs = numbers.minutes * 60_000;
  const rounds = await compareWithKeepalived(numbers, timeoutMs);
  const rate = numbers.rate === 0 ? null : await measureSingleCoreRate(numbers, timeoutMs);
  const rows = buildRows(rounds);
  const goals = [...evaluateCostGoals(rows, numbers.checks), ...evaluateGoals(rate)];
  if (json) console.log(JSON.stringify({ at: new Date().toISOString(), numbers, rows, goals, rounds, rate }));
  else console.log([...(rows.length === 0 ? [] : [formatTable(rows), '']), ...goals.map(formatGoal)].join('\n'));
}

type Numbers = Readonly<Record<keyof typeof DEFAULTS, number>>;

async function compareWithKeepalived(
  { rounds, checks, seconds, jit }: Numbers,
  timeoutMs: number,
): Promise<CheckRound[]> {
  if (rounds === 0) return [];
  const program = resolve(import.meta.dirname, 'checks-program.ts');
  return (await runInUml(
    program,
    timeoutMs,
    [rounds, checks, seconds, jit].map(String),
    getSubjectEnvironment(),
  )) as CheckRound[];
}

async function measureSingleCoreRate({ rate, seconds }: Numbers, timeout: number): Promise<RateRound> {
  const program = [process.execPath, resolve(import.meta.dirname, 'rate-program.ts'), String(rate), String(seconds)];
  const namespace = ['--net', '--pid', '--fork', '--kill-child', '--mount', WITH_OWN_PROC];
  const { all } = await execa('unshare', [...namespace, ...program], { all: true, reject: false, timeout });
  const line = /^RESULT (.*)$/m.exec(all)?.[1];
  if (line === undefined) throw new Error(`the single-core measurement printed no result:\n${all}`);
  return JSON.parse(line);
}

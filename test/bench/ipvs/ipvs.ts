/**
 * Measures programming and reconciling an IPVS table. Compares the agent's code with ipvsadm on an otherwise idle
 * kernel.
 */

import { resolve } from 'node:path';
import { runInUml } from '../../lab/uml/boot.ts';
import { formatGoal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { buildThisTree } from '../subject.ts';
import { getSubjectEnvironment } from '../subject-path.ts';
import type { IpvsResults } from './results.ts';
import { evaluateGoals, summarizeRounds } from './summary.ts';
import { formatTables } from './table.ts';

const DEFAULTS = { rounds: 5, services: 1000, realservers: 10, big: 5000, seconds: 15, minutes: 10 };

const USAGE = `npm run bench -- ipvs [--rounds N] [--services N] [--realservers N] [--big N] [--seconds N] [--minutes N]
    [--release VERSION] [--json]
Programs an IPVS table with the agent's code and with ipvsadm -R in one virtual machine, and times reconciliation with
no changes. Then measures one big service, and the director's two processes. Takes about three minutes when idle.
  --rounds       rounds of the comparison (default ${DEFAULTS.rounds})
  --services     number of services (default ${DEFAULTS.services})
  --realservers  realservers per service (default ${DEFAULTS.realservers})
  --big          realservers in the big service; 0 skips it (default ${DEFAULTS.big})
  --seconds      duration of each measurement of the processes; 0 skips them (default ${DEFAULTS.seconds})
  --minutes      timeout (default ${DEFAULTS.minutes})`;

export async function benchIpvs(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  const { rounds, services, realservers, big, seconds, minutes } = numbers;
  await buildThisTree();
  const programArgs = [rounds, services, realservers, big, seconds].map(String);
  const program = resolve(import.meta.dirname, 'ipvs-program.ts');
  const figures = (await runInUml(program, minutes * 60_000, programArgs, getSubjectEnvironment())) as IpvsResults;
  const goals = evaluateGoals(figures);
  if (json)
    console.log(
      JSON.stringify({ at: new Date().toISOString(), numbers, ...summarizeRounds(figures.rounds), goals, figures }),
    );
  else console.log(`${formatTables(figures)}\n\n${goals.map(formatGoal).join('\n')}`);
}

/** Measures how long `lvsctl maintain` waits after a realserver's last connection has ended. The peer is release 0.6.0. */

import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../../vm-lab/open-running-lab.ts';
import { startLongLivedConnections, startRequests } from '../../../vm-lab/traffic.ts';
import { buildReleasedLvsctl } from '../../compatibility/released-package.ts';
import { formatGoal, reportPromise } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber, median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const TOPOLOGY = resolve(ROOT, 'test/lab/situations/maintenance/dr-and-nat.yaml');
const SERVICES = [
  { mode: 'DR', service: 'direct', url: 'http://10.77.1.100/' },
  { mode: 'NAT', service: 'translated', url: 'http://10.77.1.101/' },
];
/** When the connections close, after the first progress line. The values hit different phases of the polling. */
const HOLD_MS = [3_000, 3_200, 3_400, 3_600, 3_800];
const DEFAULTS = { rounds: HOLD_MS.length, peer: 1 };
const USAGE = `npm run bench -- maintain [--rounds N] [--peer N]
Measures how long maintain waits after a realserver's last connection, in DR and NAT.
  --rounds  rounds in each mode (default ${DEFAULTS.rounds})
  --peer    0 skips release 0.6.0, which waits for minutes (default ${DEFAULTS.peer})`;
const GOAL_SECONDS = 5;
const TIMEOUT_MS = 600_000;

/** Returns the seconds from closing the last connection until the command starts, and the failed requests. */
async function measure(lab: Lab, program: string, { service, url }: (typeof SERVICES)[number], holdMs: number) {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-bench-'));
  // The scheduler is rr, and nothing else connects yet, so each realserver gets one connection.
  const held = startLongLivedConnections(lab, url, { connections: 3, freshSource: true });
  await held.until((report) => report.held.some(({ server }) => server === 'web1'), 30_000);
  const load = startRequests(lab, url, { timeoutMs: 5_000, intervalMs: 50, freshSource: true });
  try {
    const args = ['maintain', 'web1', '--service', service, '--local', `touch ${folder}/started`];
    const run = execa(program, [...args, '-t', TOPOLOGY, '-i', lab.paths.inventory], {
      stdin: 'ignore',
      timeout: TIMEOUT_MS,
    });
    await Promise.race([
      run,
      new Promise((done) => run.stderr.on('data', (text) => /web1: /.test(text) && done(null))),
    ]);
    await sleep(holdMs);
    const closingMs = Date.now();
    await held.stop();
    await run;
    const seconds = ((await stat(join(folder, 'started'))).mtimeMs - closingMs) / 1000;
    if (seconds < 0) throw new Error('the command started while a connection was open');
    return { seconds, failed: (await load.stop()).failed };
  } finally {
    await Promise.allSettled([held.stop(), load.stop()]);
    await rm(folder, { recursive: true });
  }
}

export async function benchMaintain(args: readonly string[]) {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const current = resolve(ROOT, 'bin/lvsctl');
  const paths = getLabPaths('bench');
  try {
    await stopLab(paths);
    await startLab(paths, { profile: 'default' });
    const lab = await openLab('bench');
    await execa(current, ['apply', TOPOLOGY, '-i', paths.inventory, '--yes'], { stdin: 'ignore', timeout: TIMEOUT_MS });
    for (const service of SERVICES) {
      const rounds = [];
      for (let round = 0; round < numbers.rounds; round++)
        rounds.push(await measure(lab, current, service, HOLD_MS[round % HOLD_MS.length]));
      const times = rounds.map(({ seconds }) => seconds);
      const [typical, longest] = [median(times), Math.max(...times)];
      const failed = rounds.reduce((sum, round) => sum + round.failed, 0);
      console.log(
        `${service.mode}: median ${formatNumber(typical)} s, longest ${formatNumber(longest)} s, ${failed} failed requests`,
      );
      if (numbers.peer > 0) {
        const before = await measure(lab, await buildReleasedLvsctl('0.6.0'), service, HOLD_MS[0]);
        console.log(
          `release 0.6.0: ${formatNumber(before.seconds)} s, ${formatNumber(before.seconds / typical)} times as long`,
        );
      }
      console.log(formatGoal({ text: `at most ${GOAL_SECONDS} s`, met: longest <= GOAL_SECONDS }));
      reportPromise('no request fails', failed === 0);
    }
  } finally {
    await stopLab(paths);
  }
}

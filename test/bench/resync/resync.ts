/**
 * Measures what a crash loses after the BACKUP has rebooted, beside keepalived, and what the resync of a large table
 * costs. `--only crash|size` selects one part, and `--entries` sets the size.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { run, runScript, tryRun } from '../../../vm-lab/exec.ts';
import { powerOff, powerOn, reboot } from '../../../vm-lab/faults.ts';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { openLab } from '../../../vm-lab/open-running-lab.ts';
import { findVipOwners, situationPath } from '../../lab/cluster-commands.ts';
import { LARGE_DIRECTORS } from '../../lab/large-site/services.ts';
import {
  countActive,
  fillTables,
  IDLE_CONNECTIONS,
  openIdleConnections,
  readState,
  waitUntilReady,
} from '../../lab/resync/steps.ts';
import { LVSCTL } from '../../scenarios/lvsctl-process.ts';
import { eventually } from '../../wait.ts';
import { formatGoal, reportPromise } from '../goal.ts';
import { formatNumber } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';

const TOPOLOGY = situationPath('resync/dr-and-nat');
const DIRECTORS = ['lb1', 'lb2'];
const GOAL = { seconds: 60, mb: 50 };
const POLL_MS = 2_000;

function waitForVip(lab, director) {
  return eventually(
    () => findVipOwners(lab, '10.77.1.140', [director]),
    ({ length }) => length === 1,
    60_000,
  );
}

async function crashAfterReboot(lab, name, waitForBackup) {
  await waitForBackup();
  const countLost = await openIdleConnections(lab);
  await reboot(lab, 'lb2');
  await waitForBackup();
  await powerOff(lab, 'lb1');
  await waitForVip(lab, 'lb2');
  const { dr, nat } = await countLost();
  console.log(`${name} loses ${dr} of ${IDLE_CONNECTIONS} idle connections in DR, and ${nat} in NAT`);
  await powerOn(lab, 'lb1');
  return dr + nat;
}

async function measureCrash(lab) {
  const lost = await crashAfterReboot(lab, 'lvs-agent', () => waitUntilReady(lab, 'lb2'));
  for (const director of DIRECTORS) await runScript(lab, director, 'systemctl disable --quiet --now lvs-agent');
  for (const director of DIRECTORS) {
    const { stdout } = await execa(LVSCTL, ['export', 'keepalived', TOPOLOGY, '--director', director]);
    await run(lab, director, ['sh', '-c', 'cat >/etc/keepalived/keepalived.conf'], `${stdout}\n`);
    await runScript(lab, director, 'systemctl enable --quiet keepalived; sync');
    await reboot(lab, director);
    await waitForVip(lab, 'lb1');
  }
  const isReady = `ipvsadm -L --daemon | grep -q ^backup && [ "$(ipvsadm -Ln | awk '$1 == "->" && $4 == 1' | wc -l)" = 4 ]`;
  const readReadiness = async () => (await tryRun(lab, 'lb2', ['sh', '-c', isReady])).exitCode;
  await crashAfterReboot(lab, 'keepalived', () => eventually(readReadiness, (code) => code === 0, 60_000));
  reportPromise('no connection is lost', lost === 0);
}

/** Returns a field of the supervisor's /proc/PID/status in MB. */
async function readMemory(lab, director, field) {
  const script = `awk '/^${field}/ { print $2 }' /proc/$(systemctl show -p MainPID --value lvs-agent)/status`;
  return (Number(await runScript(lab, director, script)) * 1024) / 1e6;
}

async function measureSize(lab, entries) {
  await waitUntilReady(lab, 'lb2');
  const readAll = (field) => Promise.all(DIRECTORS.map((director) => readMemory(lab, director, field)));
  const idleMb = await readAll('VmRSS');
  // The lab's network can lose messages.
  const fill = () => fillTables(lab, 0, entries).then(() => countActive(lab, 'lb1'));
  await eventually(fill, (count) => count === entries, 400_000);
  const countTransitions = async (director) => (await readState(lab, director)).vrrp.instances[0].transitions;
  const transitions = await countTransitions('lb1');
  await reboot(lab, 'lb2');
  const readResync = () => sleep(POLL_MS).then(async () => (await readState(lab, 'lb2'))?.resync?.[0]);
  const resync = await eventually(readResync, (own) => /complete/.test(own?.state), 1_000_000);
  const [masterMb, backupMb] = (await readAll('VmHWM')).map((peak, index) => peak - idleMb[index]);
  const moves = (await countTransitions('lb1')) - transitions + (await countTransitions('lb2')) - 1;
  const [seconds, loaded] = [resync.durationMs / 1000, await countActive(lab, 'lb2')];
  console.log(
    `Linux ${await runScript(lab, 'lb1', 'uname -r')}: ${resync.state}, ${loaded} of ${entries} entries in ` +
      `${formatNumber(seconds)} s (passes: ${resync.passes}); peak memory above idle: ${formatNumber(masterMb)} MB on ` +
      `the MASTER, ${formatNumber(backupMb)} MB on the BACKUP; ${moves} role changes`,
  );
  reportPromise('every entry is in the kernel', loaded === entries);
  console.log(formatGoal({ text: `at most ${GOAL.seconds} s`, met: seconds <= GOAL.seconds }));
  console.log(formatGoal({ text: `at most ${GOAL.mb} MB more`, met: Math.max(masterMb, backupMb) <= GOAL.mb }));
  reportPromise('no role moves', moves === 0);
}

export async function benchResync(args) {
  const options = { only: { type: 'string' }, entries: { type: 'string', default: '500000' } };
  const { only, entries } = parseArgs({ args, options }).values;
  const parts = { crash: measureCrash, size: (lab) => measureSize(lab, Number(entries)) };
  if ((only !== undefined && !Object.hasOwn(parts, only)) || !/^[1-9]\d*$/.test(entries))
    throw new Error('usage: npm run bench -- resync [--only crash|size] [--entries COUNT]');
  await buildThisTree();
  const paths = getLabPaths('bench');
  for (const part of only === undefined ? Object.keys(parts) : [only]) {
    try {
      await stopLab(paths);
      await startLab(paths, LARGE_DIRECTORS);
      await execa(LVSCTL, ['apply', TOPOLOGY, '-i', paths.inventory, '--yes'], { stdin: 'ignore', timeout: 300_000 });
      await parts[part](await openLab('bench'));
    } finally {
      await stopLab(paths);
    }
  }
}

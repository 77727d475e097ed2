/**
 * Measures an apply with no changes on five hosts in a dedicated lab. Compares lvsctl with Ansible doing the same work
 * (play.yaml) and with five parallel `ssh host true` commands.
 */

import { resolve } from 'node:path';
import { execa } from 'execa';
import { run, runScript } from '../../../vm-lab/exec.ts';
import { MACHINES } from '../../../vm-lab/hosts-and-addresses.ts';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../../../vm-lab/open-running-lab.ts';
import { parseOptionsOrExit } from '../options.ts';
import { median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { getSubjectPath } from '../subject-path.ts';

const DEFAULTS = { rounds: 9, ansible: 1 };
const USAGE = `npm run bench -- apply [--rounds N] [--ansible 0] [--release VERSION]
Compares plan and apply of an unchanged topology with bare ssh and with Ansible.
  --rounds   rounds of ssh, plan and apply (default ${DEFAULTS.rounds})
  --ansible  0 skips Ansible`;
const GOALS = { ssh: 1.2, ansible: 15 };

/** The play needs this collection, which the package ansible-core lacks. */

/** dr.yaml plus web3, so that all five machines take part, as in the Ansible play. */
const TOPOLOGY = resolve(import.meta.dirname, 'five-hosts.yaml');

/** Runs a program that must succeed, and returns its wall time in ms. */
async function timeCommand(file: string, args: readonly string[], env: Record<string, string> = {}): Promise<number> {
  const started = performance.now();
  await execa(file, args, { env, stdin: 'ignore' });
  return performance.now() - started;
}

function timeBareSsh(lab: Lab): Promise<number> {
  const started = performance.now();
  return Promise.all(MACHINES.map((host) => execa('ssh', ['-F', lab.paths.sshConfig, host, 'true']))).then(
    () => performance.now() - started,
  );
}

function timeAnsible(lab: Lab): Promise<number> {
  const env = { ANSIBLE_PIPELINING: 'True', ANSIBLE_LOCALHOST_WARNING: 'False', LC_ALL: 'C.UTF-8' };
  return timeCommand('ansible-playbook', ['-i', lab.paths.inventory, resolve(import.meta.dirname, 'play.yaml')], env);
}

function timeLvsctl(lab: Lab, command: 'plan' | 'apply'): Promise<number> {
  const yes = command === 'apply' ? ['--yes'] : [];
  return timeCommand(getSubjectPath('bin/lvsctl'), [command, TOPOLOGY, '-i', lab.paths.inventory, ...yes]);
}

/** Removes what the Ansible play installed, because lvsctl refuses a director on which keepalived manages IPVS. */
async function removeAnsibleSetup(lab: Lab): Promise<void> {
  for (const director of ['lb1', 'lb2'] as const)
    await runScript(lab, director, 'systemctl stop keepalived; ipvsadm -C; rm -f /etc/sysctl.d/60-bench.conf');
  for (const realserver of ['web1', 'web2', 'web3'] as const)
    await runScript(lab, realserver, 'systemctl disable --now bench-vip; ip address del 10.77.1.199/32 dev lo');
}

async function measureAnsible(lab: Lab): Promise<number> {
  console.log(`Ansible, first apply: ${((await timeAnsible(lab)) / 1000).toFixed(1)} s`);
  const best = Math.min(await timeAnsible(lab), await timeAnsible(lab));
  await removeAnsibleSetup(lab);
  return best;
}

async function measure(lab: Lab, { rounds, ansible }: typeof DEFAULTS): Promise<void> {
  const ansibleMs = ansible === 0 ? undefined : await measureAnsible(lab);
  console.log(`lvsctl, first apply: ${((await timeLvsctl(lab, 'apply')) / 1000).toFixed(1)} s`);
  const times: Record<'ssh' | 'plan' | 'apply', number[]> = { ssh: [], plan: [], apply: [] };
  for (let round = 0; round < rounds; round++) {
    times.ssh.push(await timeBareSsh(lab));
    times.plan.push(await timeLvsctl(lab, 'plan'));
    times.apply.push(await timeLvsctl(lab, 'apply'));
  }
  const [ssh, plan, apply] = [median(times.ssh), median(times.plan), median(times.apply)];
  console.log(`\nrun with no changes on 5 hosts (median of ${rounds} runs; Ansible: best of 2)`);
  printLine('five parallel bare `ssh host true`', ssh);
  printLine('lvsctl plan', plan, `${(plan / ssh).toFixed(2)} × bare ssh (goal ≤ ${GOALS.ssh})`);
  printLine('lvsctl apply', apply, `${(apply / ssh).toFixed(2)} × bare ssh`);
  if (ansibleMs === undefined) return;
  const comparison = `lvsctl apply is ${(ansibleMs / apply).toFixed(1)} × faster (goal ≥ ${GOALS.ansible})`;
  printLine('ansible-playbook, pipelining on', ansibleMs, comparison);
}

function printLine(label: string, ms: number, note = ''): void {
  console.log(`${label.padEnd(46)} ${ms.toFixed(0).padStart(7)} ms  ${note}`.trimEnd());
}

export async function benchApply(args: readonly string[]): Promise<void> {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  const paths = getLabPaths('bench');
  await buildThisTree();
  await stopLab(paths);
  await startLab(paths, { profile: 'default' });
  try {
    const lab = await openLab('bench');
    await run(lab, 'client', ['true']);
    await measure(lab, numbers);
  } finally {
    await stopLab(paths);
  }
}

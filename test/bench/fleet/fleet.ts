/**
 * Measures scaling to many hosts. Runs the same playbook with lvsctl and with Ansible (50 forks), and configures
 * realservers with `lvsctl apply`. Each host is a local sshd with its own file system, processes and network, so work
 * on the hosts uses the same CPUs as the tool being measured.
 */

import { resolve } from 'node:path';
import { PRINTED_PROGRESS } from '../../../vm-lab/progress.ts';
import { formatGoal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber, median } from '../statistics.ts';
import { buildThisTree } from '../subject.ts';
import { Fleet } from './hosts.ts';
import { type Cost, measureCost } from './measure.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const LVSCTL = resolve(ROOT, 'bin/lvsctl');
const PLAYBOOK = resolve(import.meta.dirname, 'play.yaml');
const MAX_MEMORY_MB = 200;
/** Limit for the time per host in the largest run, relative to the smaller runs. */
const MAX_GROWTH_FACTOR = 1.2;

const DEFAULTS = { hosts: 100, peer: 100, rounds: 3 };
const USAGE = `npm run bench -- fleet [--hosts 100] [--peer 100] [--rounds 3] [--json]
Runs a playbook and an apply on many local hosts (requires root).
  --hosts   number of hosts; a tenth and a third of this number are also measured
  --peer    number of hosts for Ansible, which takes minutes for 100 hosts
  --rounds  number of repeated runs with no changes`;

interface Row {
  readonly what: string;
  readonly hosts: number;
  /** The first run, in which everything changes. */
  readonly first: Cost;
  /** Medians of the repeated runs, in which nothing changes. */
  readonly again: Cost;
}

export async function benchFleet(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const peer = Math.min(numbers.peer, numbers.hosts);
  const sizes = new Set([...[10, 3, 1].map((share) => Math.ceil(numbers.hosts / share)), peer]);
  const fleet = new Fleet();
  // The hosts exit with this process. Use `on`, not `once`: without a remaining listener, execa exits the process
  // before the clean-up is done.
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => void fleet.stop().finally(() => process.exit(130)));
  try {
    PRINTED_PROGRESS.update('hosts', `starting ${numbers.hosts}`);
    await fleet.start(numbers.hosts);
    const rows: Row[] = [];
    for (const hosts of sizes) rows.push(...(await measureLvsctl(fleet, hosts, numbers.rounds)));
    rows.push(await measureAnsible(fleet, peer));
    console.log(json ? JSON.stringify({ schema: 1, rows }) : formatReport(rows, numbers.hosts));
  } finally {
    await fleet.stop();
  }
}

async function measureRow(what: string, hosts: number, run: () => Promise<Cost>, rounds: number): Promise<Row> {
  const first = await run();
  const again: Cost[] = [];
  for (let round = 0; round < rounds; round++) again.push(await run());
  const medianFor = (name: keyof Cost): number => median(again.map((cost) => cost[name]));
  console.error(
    `${what}, ${hosts} hosts: first run ${formatNumber(first.seconds)} s, rerun ${formatNumber(medianFor('seconds'))} s`,
  );
  return {
    what,
    hosts,
    first,
    again: { seconds: medianFor('seconds'), cpuSeconds: medianFor('cpuSeconds'), memoryMb: medianFor('memoryMb') },
  };
}

async function measureLvsctl(fleet: Fleet, hosts: number, rounds: number): Promise<Row[]> {
  const inventory = fleet.writeInventory(hosts);
  const play = [LVSCTL, 'play', PLAYBOOK, '-i', inventory, '-e', `edition=${hosts}`, '--limit', '!lb1'];
  const apply = [
    LVSCTL,
    'apply',
    fleet.writeTopology(hosts, hosts),
    '-i',
    inventory,
    '--limit',
    'realservers',
    '--yes',
  ];
  return [
    await measureRow('lvsctl play', hosts, () => measureCost(play, 'alone'), rounds),
    await measureRow('lvsctl apply', hosts, () => measureCost(apply, 'alone'), rounds),
  ];
}

function measureAnsible(fleet: Fleet, hosts: number): Promise<Row> {
  const args = ['-i', fleet.writeInventory(hosts), '-f', '50', '-e', 'edition=0', '--limit', 'all:!lb1', PLAYBOOK];
  // Without an explicit interpreter, Ansible first searches for one on every host.
  const env = { ANSIBLE_PIPELINING: 'True', ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3', LC_ALL: 'C.UTF-8' };
  return measureRow('ansible-playbook', hosts, () => measureCost(['ansible-playbook', ...args], 'family', env), 1);
}

function formatReport(rows: readonly Row[], maxHosts: number): string {
  const cells = rows.map(({ what, hosts, first, again }) => [
    what,
    String(hosts),
    formatNumber(first.seconds),
    formatNumber(again.seconds),
    formatNumber(perHostMs(again.seconds, hosts)),
    formatNumber(perHostMs(again.cpuSeconds, hosts)),
    formatNumber(Math.max(first.memoryMb, again.memoryMb)),
  ]);
  const head = ['', 'hosts', 'first run (s)', 'rerun (s)', 'ms/host', 'local CPU ms/host', 'memory (MB)'];
  const lines = [head, ...cells].map(([what = '', ...rest]) =>
    [what.padEnd(18), ...rest.map((cell, at) => cell.padStart((head[at + 1] ?? '').length + 2))].join(''),
  );
  return [...lines, '', ...evaluateGoals(rows, maxHosts).map(formatGoal)].join('\n');
}

function perHostMs(seconds: number, hosts: number): number {
  return (seconds / hosts) * 1000;
}

function evaluateGoals(rows: readonly Row[], maxHosts: number) {
  const own = rows.filter(({ what }) => what.startsWith('lvsctl'));
  const memoryMb = Math.max(...own.flatMap(({ first, again }) => [first.memoryMb, again.memoryMb]));
  const growth = Math.max(...own.filter(({ hosts }) => hosts === maxHosts).map((row) => computeGrowth(row, own)));
  const peer = rows.find(({ what }) => what === 'ansible-playbook');
  const play = rows.find(({ what, hosts }) => what === 'lvsctl play' && hosts === peer?.hosts);
  const faster = (peer?.again.seconds ?? Number.NaN) / (play?.again.seconds ?? Number.NaN);
  return [
    { text: `lvsctl uses ${formatNumber(memoryMb)} MB (goal ≤ ${MAX_MEMORY_MB})`, met: memoryMb <= MAX_MEMORY_MB },
    {
      text: `the time per host with ${maxHosts} hosts is ${formatNumber(growth)} × that of the best smaller run (goal ≤ ${MAX_GROWTH_FACTOR})`,
      met: growth <= MAX_GROWTH_FACTOR,
    },
    {
      text: `lvsctl play with nothing to change on ${peer?.hosts} hosts is ${formatNumber(faster)} × as fast as Ansible`,
      met: faster > 1,
    },
  ];
}

/** Returns the time per host relative to the best of the smaller runs. */
function computeGrowth({ what, hosts, again }: Row, all: readonly Row[]): number {
  const fewer = all.filter((row) => row.what === what && row.hosts < hosts);
  return again.seconds / hosts / Math.min(...fewer.map((row) => row.again.seconds / row.hosts));
}

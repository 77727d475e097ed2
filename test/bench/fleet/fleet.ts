/**
 * Many hosts at once: the same playbook by lvsctl and by Ansible with 50 forks, and the realservers of a topology by `lvsctl apply`, in
 * turn in one run. Hosts are sshd's on this machine, each with files, processes and a network of its own: whatever is done on them is
 * done by the same processors, which counts for both.
 */
import { resolve } from 'node:path';
import { execa } from 'execa';
import { ensureHostPackages } from '../../../vm-lab/host-packages.ts';
import { goalText } from '../goal.ts';
import { optionsOrExit } from '../options.ts';
import { figure, median } from '../statistics.ts';
import { Fleet } from './hosts.ts';
import { type Cost, costOf } from './measure.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const LVSCTL = resolve(ROOT, 'bin/lvsctl');
const PLAYBOOK = resolve(import.meta.dirname, 'play.yaml');
const MEMORY_MB = 200;
/** A host among many may cost so much more than one among few. */
const FLAT = 1.2;

const DEFAULTS = { hosts: 100, peer: 100, rounds: 3 };
const USAGE = `npm run bench -- fleet [--hosts 100] [--peer 100] [--rounds 3] [--json]
  hosts    so many, after a tenth and a third of them; needs root
  peer     so many of them for Ansible, which takes minutes for a hundred
  rounds   of what has nothing to change`;

interface Row {
  readonly what: string;
  readonly hosts: number;
  /** Everything changes. */
  readonly first: Cost;
  /** Nothing does; medians. */
  readonly again: Cost;
}

export async function benchFleet(args: readonly string[]): Promise<void> {
  const { numbers, json } = optionsOrExit(args, DEFAULTS, USAGE);
  const say = (subject: string, what: string) => console.error(`${subject}: ${what}`);
  await ensureHostPackages({ doing: say, done: say }, { 'ansible-playbook': 'ansible-core' });
  await execa('node', ['bin/build.ts'], { cwd: ROOT, stdio: ['ignore', 2, 2] });
  const peer = Math.min(numbers.peer, numbers.hosts);
  const sizes = new Set([...[10, 3, 1].map((share) => Math.ceil(numbers.hosts / share)), peer]);
  const fleet = new Fleet();
  // The hosts themselves end with this process. Not `once`: where nobody listens any more, execa ends it before that is done.
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => void fleet.stop().finally(() => process.exit(130)));
  try {
    say('hosts', `starting ${numbers.hosts}`);
    await fleet.start(numbers.hosts);
    const rows: Row[] = [];
    for (const hosts of sizes) rows.push(...(await ours(fleet, hosts, numbers.rounds)));
    rows.push(await theirs(fleet, peer));
    console.log(json ? JSON.stringify({ schema: 1, rows }) : textOf(rows, numbers.hosts));
  } finally {
    await fleet.stop();
  }
}

async function measured(what: string, hosts: number, run: () => Promise<Cost>, rounds: number): Promise<Row> {
  const first = await run();
  const again: Cost[] = [];
  for (let round = 0; round < rounds; round++) again.push(await run());
  const of = (name: keyof Cost): number => median(again.map((cost) => cost[name]));
  console.error(`${what}, ${hosts} hosts: ${figure(first.seconds)} s, then ${figure(of('seconds'))} s`);
  return {
    what,
    hosts,
    first,
    again: { seconds: of('seconds'), cpuSeconds: of('cpuSeconds'), memoryMb: of('memoryMb') },
  };
}

async function ours(fleet: Fleet, hosts: number, rounds: number): Promise<Row[]> {
  const inventory = fleet.inventory(hosts);
  const play = [LVSCTL, 'play', PLAYBOOK, '-i', inventory, '-e', `edition=${hosts}`, '--limit', '!lb1'];
  const apply = [LVSCTL, 'apply', fleet.topology(hosts, hosts), '-i', inventory, '--limit', 'realservers', '--yes'];
  return [
    await measured('lvsctl play', hosts, () => costOf(play, 'alone'), rounds),
    await measured('lvsctl apply', hosts, () => costOf(apply, 'alone'), rounds),
  ];
}

function theirs(fleet: Fleet, hosts: number): Promise<Row> {
  const words = ['-i', fleet.inventory(hosts), '-f', '50', '-e', 'edition=0', '--limit', 'all:!lb1', PLAYBOOK];
  // It would look for the interpreter on every host first.
  const env = { ANSIBLE_PIPELINING: 'True', ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3', LC_ALL: 'C.UTF-8' };
  return measured('ansible-playbook', hosts, () => costOf(['ansible-playbook', ...words], 'family', env), 1);
}

function textOf(rows: readonly Row[], most: number): string {
  const cells = rows.map(({ what, hosts, first, again }) => [
    what,
    String(hosts),
    figure(first.seconds),
    figure(again.seconds),
    figure(perHostMs(again.seconds, hosts)),
    figure(perHostMs(again.cpuSeconds, hosts)),
    figure(Math.max(first.memoryMb, again.memoryMb)),
  ]);
  const head = ['', 'hosts', 'first, s', 'again, s', 'ms a host', 'of it here', 'memory, MB'];
  const lines = [head, ...cells].map(([what = '', ...rest]) =>
    [what.padEnd(18), ...rest.map((cell, at) => cell.padStart((head[at + 1] ?? '').length + 2))].join(''),
  );
  return [...lines, '', ...goals(rows, most).map(goalText)].join('\n');
}

function perHostMs(seconds: number, hosts: number): number {
  return (seconds / hosts) * 1000;
}

function goals(rows: readonly Row[], most: number) {
  const own = rows.filter(({ what }) => what.startsWith('lvsctl'));
  const memoryMb = Math.max(...own.flatMap(({ first, again }) => [first.memoryMb, again.memoryMb]));
  const growth = Math.max(...own.filter(({ hosts }) => hosts === most).map((row) => growthOf(row, own)));
  const peer = rows.find(({ what }) => what === 'ansible-playbook');
  const play = rows.find(({ what, hosts }) => what === 'lvsctl play' && hosts === peer?.hosts);
  const faster = (peer?.again.seconds ?? Number.NaN) / (play?.again.seconds ?? Number.NaN);
  return [
    { text: `lvsctl takes ${figure(memoryMb)} MB (goal ≤ ${MEMORY_MB})`, met: memoryMb <= MEMORY_MB },
    {
      text: `one of ${most} hosts takes ${figure(growth)} × the time of one of fewer (goal ≤ ${FLAT})`,
      met: growth <= FLAT,
    },
    {
      text: `lvsctl play with nothing to change on ${peer?.hosts} hosts is ${figure(faster)} × as fast as Ansible`,
      met: faster > 1,
    },
  ];
}

/** Against the cheapest of fewer. */
function growthOf({ what, hosts, again }: Row, all: readonly Row[]): number {
  const fewer = all.filter((row) => row.what === what && row.hosts < hosts);
  return again.seconds / hosts / Math.min(...fewer.map((row) => row.again.seconds / row.hosts));
}

/** `npm run bench -- top`: what watching costs, on both ends, and how soon a key is painted. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { end, until, usageOf } from '../director/processes.ts';
import { topologyText } from '../director/topology.ts';
import { type Goal, goalText } from '../goal.ts';
import { optionsOrExit } from '../options.ts';
import { figure, median } from '../statistics.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const DEFAULTS = { services: 1_000, realservers: 10, busy: 10, seconds: 20, keys: 40 } as const;
const USAGE = `npm run bench -- top [--services ${DEFAULTS.services}] [--realservers ${DEFAULTS.realservers}] [--busy N] [--seconds S] [--keys N] [--json]
Every Nth realserver has new connections each second (--busy ${DEFAULTS.busy}). Needs root, for sshd.`;

interface Reached {
  readonly name: string;
  readonly port: number;
  readonly keys: string;
}

export async function benchTop(args: readonly string[]): Promise<void> {
  const { numbers, json } = optionsOrExit(args, DEFAULTS, USAGE);
  const { services, realservers, busy, seconds, keys } = numbers;
  const folder = mkdtempSync(join(tmpdir(), 'bench-top-'));
  const directors = ['lb1', 'lb2'].map((name) => startDirector(name, [services, realservers, busy]));
  try {
    const reached = await Promise.all(directors.map(reachedBy));
    writeFileSync(join(folder, 'topology.yaml'), topologyText({ services, realservers, check: null, distinct: false }));
    writeFileSync(join(folder, 'inventory.yaml'), inventoryText(reached, realservers));
    // what V8 has not compiled yet is not what a director runs
    await sleep(8_000);
    const unwatched = await loadOf(directors, seconds);
    const top = startTop(folder);
    try {
      await until('the table is shown', () => top.seen().includes('s1 '), 90_000);
      await sleep(8_000);
      const before = usageOf(top.child.pid ?? 0);
      const watched = await loadOf(directors, seconds);
      const { cpuMs, memoryMb } = usageOf(top.child.pid ?? 0);
      const paintMs = await keyToPaint(top, keys);
      const load = (cpuMs - before.cpuMs) / seconds / 10;
      report(
        { topPercent: load, memoryMb, paintMs, agentPercent: watched - unwatched, unwatchedPercent: unwatched },
        json,
      );
    } finally {
      top.child.stdin?.write('q');
      await until('it has quit', () => top.child.exitCode !== null, 5_000).catch(() => undefined);
      await end(top.child);
    }
  } finally {
    await Promise.all(directors.map(end));
    rmSync(folder, { recursive: true, force: true });
  }
}

interface Figures {
  readonly topPercent: number;
  readonly memoryMb: number;
  readonly paintMs: readonly number[];
  /** Of a core, more than without a watcher; the mean of both directors. */
  readonly agentPercent: number;
  readonly unwatchedPercent: number;
}

function report(figures: Figures, json: boolean): void {
  const { topPercent, memoryMb, paintMs, agentPercent, unwatchedPercent } = figures;
  if (json) {
    console.log(JSON.stringify(figures));
    return;
  }
  const paint = median(paintMs);
  const goals: Goal[] = [
    { text: `lvsctl top takes ${figure(topPercent)} % of a core (goal 10)`, met: topPercent <= 10 },
    { text: `and ${figure(memoryMb)} MB (goal 200)`, met: memoryMb <= 200 },
    {
      text: `a key is painted after ${figure(paint)} ms, at worst ${figure(Math.max(...paintMs))} (goal 50)`,
      met: paint <= 50,
    },
    {
      text: `an agent takes ${figure(agentPercent)} % of a core more while it is watched (goal 2; ${figure(unwatchedPercent)} without)`,
      met: agentPercent <= 2,
    },
  ];
  for (const goal of goals) console.log(goalText(goal));
}

function startDirector(name: string, sizes: readonly number[]): ChildProcess {
  const program = resolve(import.meta.dirname, 'director-program.ts');
  return spawn(process.execPath, [program, name, ...sizes.map(String)], { stdio: ['ignore', 'pipe', 'inherit'] });
}

async function reachedBy({ stdout }: ChildProcess): Promise<Reached> {
  if (stdout !== null) for await (const line of createInterface({ input: stdout })) return JSON.parse(line) as Reached;
  throw new Error('a director ended before it could be reached');
}

function inventoryText(directors: readonly Reached[], realservers: number): string {
  const hosts = directors.map(({ name, port, keys }) => {
    const common = `-o UserKnownHostsFile=${keys}/known_hosts -o StrictHostKeyChecking=yes`;
    return `    ${name}: { ansible_host: 127.0.0.1, ansible_port: ${port}, ansible_user: root, ansible_private_key_file: ${keys}/id, ansible_ssh_common_args: '${common}' }\n`;
  });
  const rest = Array.from({ length: realservers }, (_, index) => `    rs${index}: {}\n`);
  return `all:\n  hosts:\n${hosts.join('')}${rest.join('')}`;
}

/** Percent of a core, the mean of all. */
async function loadOf(directors: readonly ChildProcess[], seconds: number): Promise<number> {
  const used = (): number => directors.reduce((sum, { pid }) => sum + usageOf(pid ?? 0).cpuMs, 0) / directors.length;
  const before = used();
  const begun = performance.now();
  await sleep(seconds * 1000);
  return ((used() - before) / (performance.now() - begun)) * 100;
}

interface Top {
  readonly child: ChildProcess;
  readonly seen: () => string;
}

/** In a terminal of 200 columns and 50 rows that script(1) makes. */
function startTop(folder: string): Top {
  const files = `-t ${folder}/topology.yaml -i ${folder}/inventory.yaml`;
  const command = `stty cols 200 rows 50; exec ${ROOT}/bin/lvsctl top ${files}`;
  const env = { ...process.env, TERM: 'xterm-256color', LANG: 'C.UTF-8', XDG_STATE_HOME: folder };
  const child = spawn('script', ['-qfec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'inherit'], env });
  let seen = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    seen = (seen + text).slice(-200_000);
  });
  return { child, seen: () => seen };
}

/** From the key to the frame in which another row is selected: `n/11000` in the last line. */
async function keyToPaint({ child, seen }: Top, keys: number): Promise<number[]> {
  const took: number[] = [];
  for (let count = 0; count < keys; count++) {
    await sleep(150 + (count % 7) * 37);
    const wanted = `${count + 2}/`;
    const begun = performance.now();
    child.stdin?.write('j');
    while (!seen().slice(-3_000).includes(wanted) && performance.now() - begun < 5_000)
      await new Promise((done) => child.stdout?.once('data', done));
    took.push(performance.now() - begun);
  }
  return took;
}

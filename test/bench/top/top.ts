/**
 * `npm run bench -- top`: measures the cost of `lvsctl top` on the controller and on the agents, and its key-to-screen
 * latency.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../../wait.ts';
import { readTreeUsage, stopProcess } from '../director/processes.ts';
import { renderTopology } from '../director/topology.ts';
import { formatGoal, type Goal } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { formatNumber, median } from '../statistics.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const DEFAULTS = { services: 1_000, realservers: 10, busy: 10, seconds: 20, keys: 100 } as const;
const USAGE = `npm run bench -- top [--services ${DEFAULTS.services}] [--realservers ${DEFAULTS.realservers}] [--busy N] [--seconds S] [--keys N] [--json]
Measures the CPU usage, memory and key latency of lvsctl top (requires root, for sshd).
  --busy     one in every N realservers receives traffic (default ${DEFAULTS.busy})
  --seconds  duration of each CPU measurement (default ${DEFAULTS.seconds})
  --keys     number of key presses to time (default ${DEFAULTS.keys})`;

/** The texts that show that the measured screen is the first screen with all its panels, and that it has data. */
const FIRST_SCREEN = ['s1 ', ' VIPs ', ' Share of s0 ', ' Checks of s0 ', ' Connections/s ', ' Events '];

interface DirectorEndpoint {
  readonly name: string;
  readonly port: number;
  readonly keys: string;
}

export async function benchTop(args: readonly string[]): Promise<void> {
  const { numbers, json } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  const { services, realservers, busy, seconds, keys } = numbers;
  const folder = mkdtempSync(join(tmpdir(), 'bench-top-'));
  const directors = ['lb1', 'lb2'].map((name) => startDirector(name, [services, realservers, busy]));
  try {
    const endpoints = await Promise.all(directors.map(readEndpoint));
    writeFileSync(
      join(folder, 'topology.yaml'),
      renderTopology({ services, realservers, check: null, distinct: false }),
    );
    writeFileSync(join(folder, 'inventory.yaml'), renderInventory(endpoints, realservers));
    // Let V8 optimise the hot code, as it has on a long-running director.
    await sleep(8_000);
    const unwatched = await measureCpuPercent(directors, seconds);
    const top = startTop(folder);
    try {
      await waitUntil(
        'lvsctl top shows the table and its panels',
        () => FIRST_SCREEN.every((text) => top.getOutput().includes(text)),
        90_000,
      );
      await sleep(8_000);
      const before = readTreeUsage(top.child.pid ?? 0);
      const watched = await measureCpuPercent(directors, seconds);
      const { cpuMs, memoryMb } = readTreeUsage(top.child.pid ?? 0);
      const paintMs = await measureKeyLatencies(top, keys);
      const load = (cpuMs - before.cpuMs) / seconds / 10;
      printReport(
        { topPercent: load, memoryMb, paintMs, agentPercent: watched - unwatched, unwatchedPercent: unwatched },
        json,
      );
    } finally {
      top.child.stdin?.write('q');
      await waitUntil('lvsctl top exits', () => top.child.exitCode !== null, 5_000).catch(() => undefined);
      await stopProcess(top.child);
    }
  } finally {
    await Promise.all(directors.map(stopProcess));
    rmSync(folder, { recursive: true, force: true });
  }
}

interface TopResults {
  readonly topPercent: number;
  readonly memoryMb: number;
  readonly paintMs: readonly number[];
  /** Additional CPU usage while `top` is connected, in percent of one core, averaged over both directors. */
  readonly agentPercent: number;
  readonly unwatchedPercent: number;
}

function printReport(results: TopResults, json: boolean): void {
  const { topPercent, memoryMb, paintMs, agentPercent, unwatchedPercent } = results;
  if (json) {
    console.log(JSON.stringify(results));
    return;
  }
  // The nearest-rank method.
  const paint = paintMs.toSorted((a, b) => a - b)[Math.ceil(paintMs.length * 0.95) - 1] ?? Number.NaN;
  const goals: Goal[] = [
    { text: `lvsctl top uses ${formatNumber(topPercent)} % of one core (goal ≤ 10)`, met: topPercent <= 10 },
    { text: `lvsctl top uses ${formatNumber(memoryMb)} MB (goal ≤ 200)`, met: memoryMb <= 200 },
    {
      text: `key-to-screen latency: 95th percentile ${formatNumber(paint)} ms (goal ≤ 50), median ${formatNumber(median(paintMs))} ms, worst ${formatNumber(Math.max(...paintMs))} ms`,
      met: paint <= 50,
    },
    {
      text: `lvsctl top adds ${formatNumber(agentPercent)} % of one core to each agent (goal ≤ 2; baseline ${formatNumber(unwatchedPercent)} %)`,
      met: agentPercent <= 2,
    },
  ];
  for (const goal of goals) console.log(formatGoal(goal));
}

function startDirector(name: string, sizes: readonly number[]): ChildProcess {
  const program = resolve(import.meta.dirname, 'director-program.ts');
  return spawn(process.execPath, [program, name, ...sizes.map(String)], { stdio: ['ignore', 'pipe', 'inherit'] });
}

async function readEndpoint({ stdout }: ChildProcess): Promise<DirectorEndpoint> {
  if (stdout !== null)
    for await (const line of createInterface({ input: stdout })) return JSON.parse(line) as DirectorEndpoint;
  throw new Error('a director exited before it printed its SSH details');
}

function renderInventory(directors: readonly DirectorEndpoint[], realservers: number): string {
  const hosts = directors.map(({ name, port, keys }) => {
    const common = `-o UserKnownHostsFile=${keys}/known_hosts -o StrictHostKeyChecking=yes`;
    return `    ${name}: { ansible_host: 127.0.0.1, ansible_port: ${port}, ansible_user: root, ansible_private_key_file: ${keys}/id, ansible_ssh_common_args: '${common}' }\n`;
  });
  const rest = Array.from({ length: realservers }, (_, index) => `    rs${index}: {}\n`);
  return `all:\n  hosts:\n${hosts.join('')}${rest.join('')}`;
}

/** Returns the directors' average CPU usage in percent of one core. */
async function measureCpuPercent(directors: readonly ChildProcess[], seconds: number): Promise<number> {
  const used = (): number =>
    directors.reduce((sum, { pid }) => sum + readTreeUsage(pid ?? 0).cpuMs, 0) / directors.length;
  const before = used();
  const startedMs = performance.now();
  await sleep(seconds * 1000);
  return ((used() - before) / (performance.now() - startedMs)) * 100;
}

interface Top {
  readonly child: ChildProcess;
  readonly getOutput: () => string;
  readonly clearOutput: () => void;
}

/** Starts `lvsctl top` in a 200×50 terminal created by script(1). */
function startTop(folder: string): Top {
  const files = `-t ${folder}/topology.yaml -i ${folder}/inventory.yaml`;
  const command = `stty cols 200 rows 50; exec ${ROOT}/bin/lvsctl top ${files}`;
  const env = { ...process.env, TERM: 'xterm-256color', LANG: 'C.UTF-8', XDG_STATE_HOME: folder };
  const child = spawn('script', ['-qfec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'inherit'], env });
  let seen = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    seen = (seen + text).slice(-200_000);
  });
  return {
    child,
    getOutput: () => seen,
    clearOutput: () => {
      seen = '';
    },
  };
}

/** Measures the time from each key press until the last line shows the new row number (`n/11000`). */
async function measureKeyLatencies({ child, getOutput, clearOutput }: Top, keys: number): Promise<number[]> {
  const latencies: number[] = [];
  for (let count = 0; count < keys; count++) {
    await sleep(150 + (count % 7) * 37);
    const expected = `${count + 2}/`;
    clearOutput();
    const startedMs = performance.now();
    child.stdin?.write('j');
    while (!getOutput().includes(expected) && performance.now() - startedMs < 5_000)
      await new Promise((done) => child.stdout?.once('data', done));
    latencies.push(performance.now() - startedMs);
  }
  return latencies;
}

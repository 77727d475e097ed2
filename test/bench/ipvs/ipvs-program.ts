/**
 * Runs inside User-Mode Linux: `ipvs-program.ts ROUNDS SERVICES REALSERVERS BIG SECONDS`. Programs the same table with
 * the agent's code and with ipvsadm, times reconciliation of an unchanged table, then measures the director's two
 * processes. Prints one RESULT line.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StoredConfig } from '../../../src/agent/config/config-schema.ts';
import type { TableReconciler as Reconciler } from '../../../src/agent/ipvs/table-reconciler.ts';
import { collectWithoutHelpers } from '../../../src/agent/runtime/v8-tuning.ts';
import type { DesiredService } from '../../../src/model/table/desired-table.ts';
import { createRuntime } from '../../agent/runtime-fixture.ts';
import { waitUntil } from '../../wait.ts';
import { getDirectorFiles, readTreeUsage, startSupervisor, startVrrp, stopProcess } from '../director/processes.ts';
import { TimerLagMonitor } from '../director/timer-lag.ts';
import { buildStoredConfig, DIP } from '../director/topology.ts';
import { getSubjectPath, isEarlierRelease } from '../subject-path.ts';
import type { AgentResults, BigService, IpvsRound, Timing } from './results.ts';

const { buildDesiredTable } = await import(
  getSubjectPath('src/model/table/desired-table.ts', 'src/agent/ipvs/table/desired-table.ts')
);
const { TableReconciler } = await import(getSubjectPath('src/agent/ipvs/table-reconciler.ts'));
const { openIpvs } = await import(getSubjectPath('src/agent/kernel/netlink-ipvs.ts'));
const { loadRawio } = await import(getSubjectPath('src/agent/kernel/rawio.ts'));

const [rounds = 1, services = 1, realservers = 1, big = 1, seconds = 1] = process.argv.slice(2).map(Number);
/** Reconciliations of the unchanged table per round. A single one is shorter than a kernel tick. */
const COMPARISONS = 5;

if (!isEarlierRelease()) collectWithoutHelpers();
const folder = mkdtempSync('/tmp/bench-');
const ipvs = openIpvs(loadRawio());

async function measureTime<Value>(work: () => Value | Promise<Value>): Promise<readonly [Timing, Value]> {
  const before = process.cpuUsage();
  const started = performance.now();
  const value = await work();
  const wallMs = performance.now() - started;
  const { user, system } = process.cpuUsage(before);
  return [{ wallMs, cpuMs: (user + system) / 1000 }, value];
}

const saveTable = (): string[] => execFileSync('ipvsadm', ['-Sn'], { encoding: 'utf8', maxBuffer: 1e8 }).split('\n');

/** Returns the wall time of `ipvsadm -R`. It runs as a child process, so its CPU time is not measured. */
function timeRestore(table: readonly string[]): number {
  const started = performance.now();
  const { status } = spawnSync('ipvsadm', ['-R'], { input: table.join('\n'), stdio: ['pipe', 'ignore', 'inherit'] });
  if (status !== 0) throw new Error(`ipvsadm -R exited with code ${status}`);
  return performance.now() - started;
}

function buildDesiredServices({ config }: StoredConfig): DesiredService[] {
  return buildDesiredTable(config, {
    getHealth: () => ({ verdict: 'up', forMs: 0, weight: null }),
    overrides: [],
    wallMs: Date.now(),
  });
}

/** Creates a reconciler like the agent's, with its own ownership file. */
function createReconciler(name: string): Reconciler {
  return new TableReconciler({
    ...createRuntime(),
    ipvs,
    // Releases up to 0.17.0 take this in place of a clock.
    wall: Date.now,
    ownershipPath: join(folder, `${name}.json`),
    withdrawn: () => new Set(),
    isInternal: () => false,
    withConnectionExpiry: (work) => work(),
    setRescheduling: () => {},
  });
}

async function timeReconcile(reconciler: Reconciler, desired: readonly DesiredService[]): Promise<Timing> {
  const [timing, { errors }] = await measureTime(() => reconciler.reconcile(desired, 'the benchmark'));
  if (errors.length > 0) throw new Error(errors[0]);
  return timing;
}

/** After a flush, the kernel keeps the deleted destinations for two minutes, and searches them at every addition. */
async function reloadModule(): Promise<void> {
  await ipvs.flush();
  execFileSync('sh', ['-c', 'rmmod ip_vs_wlc ip_vs && modprobe ip_vs_wlc']);
  await ipvs.read();
}

async function runRound(desired: readonly DesiredService[], number: number): Promise<IpvsRound> {
  await ipvs.flush();
  const changes = desired.flatMap(({ service, destinations: countDestinations }) => [
    { op: 'new-service', service } as const,
    ...countDestinations.map((destination) => ({ op: 'new-destination', id: service.id, destination }) as const),
  ]);
  const [program, results] = await measureTime(() => ipvs.apply(changes));
  const refused = results.find((error) => error !== undefined);
  if (refused !== undefined) throw refused;
  await ipvs.flush();
  const reconciler = createReconciler(`keeper-${number}`);
  const reconcile = await timeReconcile(reconciler, desired);
  const unchanged: Timing[] = [];
  for (let count = 0; count < COMPARISONS; count++) unchanged.push(await timeReconcile(reconciler, desired));
  const ours = saveTable();
  await ipvs.flush();
  const restoreMs = timeRestore(ours);
  const isEqual = saveTable().toSorted().join('\n') === ours.toSorted().join('\n');
  await reloadModule();
  const reconcileMs = (await timeReconcile(createReconciler(`fresh-${number}`), desired)).wallMs;
  await reloadModule();
  const fresh = { reconcileMs, restoreMs: timeRestore(ours) };
  // The agent's next call must find the reloaded module.
  await ipvs.read();
  return { program, reconcile, unchanged, restoreMs, fresh, isEqual, lines: ours.filter((line) => line !== '').length };
}

async function measureBigService(): Promise<BigService> {
  const stored = buildStoredConfig({ services: 1, realservers: big, check: null, distinct: true });
  const desired = buildDesiredServices(stored);
  await ipvs.flush();
  const reconciler = createReconciler('big');
  const program = await timeReconcile(reconciler, desired);
  const [read, entries] = await measureTime(() => ipvs.read());
  const unchanged = await timeReconcile(reconciler, desired);
  const [service] = desired;
  const changed =
    service?.destinations.map((destination, index) =>
      index === big - 1 ? { ...destination, weight: 7 } : destination,
    ) ?? [];
  const oneWeight = await timeReconcile(
    reconciler,
    service === undefined ? [] : [{ ...service, destinations: changed }],
  );
  const ours = saveTable();
  await ipvs.flush();
  const restoreMs = timeRestore(ours);
  const weights = entries[0]?.destinations.length ?? 0;
  const hasWeight = ours.filter((line) => line.endsWith('-w 7')).length === 1;
  return {
    realservers: weights,
    program,
    read,
    unchanged,
    oneWeight,
    restoreMs,
    isRight: weights === big && hasWeight,
  };
}

/** Reads /proc because it is the cheapest method: polling shares the CPU with the processes being measured. */
function countDestinations(): number {
  return readFileSync('/proc/net/ip_vs', 'latin1').match(/^ {2}-> (?!Remote)/gm)?.length ?? 0;
}

/**
 * Measures the director's processes in phases: the VRRP process alone, initial programming, steady state, and repair
 * after a flush.
 */
async function measureAgent(): Promise<AgentResults> {
  await ipvs.flush();
  const total = services * realservers;
  const { config, vrrpSocket } = getDirectorFiles(folder);
  const write = (count: number) =>
    writeFileSync(
      config,
      JSON.stringify(buildStoredConfig({ services: count, realservers, check: null, distinct: false })),
    );
  write(services);
  const vrrp = startVrrp(folder);
  try {
    await waitUntil('the VRRP process listens', () => existsSync(vrrpSocket), 60_000);
    // Without a supervisor, the VRRP process waits 10 s for the first check results before it becomes MASTER.
    await sleep(13_000);
    const quiet = new TimerLagMonitor(vrrpSocket);
    await sleep(seconds * 1000);
    const lateQuiet = await quiet.end();
    const watch = new TimerLagMonitor(vrrpSocket);
    const supervisor = startSupervisor(folder);
    try {
      const started = performance.now();
      await waitUntil('the table is programmed', () => countDestinations() === total, 60_000, 50);
      const startMs = performance.now() - started;
      const lateProgramming = await watch.end();
      // Let V8 optimise the hot code, as it has on a long-running director.
      await sleep(8_000);
      const steady = new TimerLagMonitor(vrrpSocket);
      const before = readTreeUsage(supervisor.pid ?? 0);
      const from = performance.now();
      await sleep(seconds * 1000);
      const after = readTreeUsage(supervisor.pid ?? 0);
      const elapsedMs = performance.now() - from;
      const lateSteady = await steady.end();
      const repairing = new TimerLagMonitor(vrrpSocket);
      await ipvs.flush();
      const flushed = performance.now();
      await waitUntil('the table is repaired', () => countDestinations() === total, 60_000, 50);
      const repairMs = performance.now() - flushed;
      const lateRepairing = await repairing.end();
      const cpuMsASecond = ((after.cpuMs - before.cpuMs) / elapsedMs) * 1000;
      return {
        startMs,
        repairMs,
        cpuMsASecond,
        memoryMb: after.memoryMb,
        lateQuiet,
        lateProgramming,
        lateSteady,
        lateRepairing,
      };
    } finally {
      await stopProcess(supervisor);
    }
  } finally {
    await stopProcess(vrrp);
  }
}

const printProgress = (text: string): void => console.log(`PROGRESS ${text}`);
execFileSync('modprobe', ['-a', 'ip_vs', 'ip_vs_wlc', 'dummy']);
for (const ipCommand of ['link add dummy0 type dummy', 'link set dummy0 up', `addr add ${DIP}/24 dev dummy0`])
  execFileSync('ip', ipCommand.split(' '));
printProgress('booted');
const desired = buildDesiredServices(buildStoredConfig({ services, realservers, check: null, distinct: false }));
const all: IpvsRound[] = [];
for (let number = 0; number < rounds; number++) {
  all.push(await runRound(desired, number));
  printProgress(`round ${number + 1}`);
}
const bigResult = big > 0 ? await measureBigService() : null;
printProgress('big service');
const agentResults = seconds > 0 ? await measureAgent() : null;
ipvs.close();
console.log(`RESULT ${JSON.stringify({ rounds: all, big: bigResult, served: agentResults })}`);

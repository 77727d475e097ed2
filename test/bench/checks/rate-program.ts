/**
 * Runs in a local network namespace: `rate-program.ts CHECKS_PER_SECOND SECONDS`. Runs the agent's prober and the VRRP
 * process on one core, and the server on the other cores. Prints one RESULT line.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildProbePlan } from '../../../src/agent/checks/health/probes-from-config.ts';
import { Prober } from '../../../src/agent/checks/prober.ts';
import { createProbeFactory } from '../../../src/agent/checks/probes/probe-factory.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { openProbeSockets } from '../../../src/agent/kernel/probe-sockets.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { createTcpConnector } from '../../../src/agent/kernel/tcp-connector.ts';
import { getDirectorFiles, startProcess, startVrrp, stopProcess } from '../director/processes.ts';
import { TimerLagMonitor } from '../director/timer-lag.ts';
import { buildStoredConfig, DIP, SUSPECT } from '../director/topology.ts';
import type { RateRound } from './results.ts';

const [wanted = 1, seconds = 1] = process.argv.slice(2).map(Number);
const WARMUP_MS = 5_000;
const SERVICES = 10;
const folder = mkdtempSync(join(tmpdir(), 'bench-'));

/** The prober and the VRRP process share core 0. The server uses the remaining cores, if there are any. */
const ownCore = availableParallelism() > 1 ? ['taskset', '--cpu-list', '0'] : [];
const otherCores = availableParallelism() > 1 ? ['taskset', '--cpu-list', `1-${availableParallelism() - 1}`] : [];
const SERVER = `require('node:net').createServer({ pauseOnConnect: true }, (s) => s.on('error', () => {}).destroy())
  .listen({ port: 80, host: '0.0.0.0', backlog: 4096 })`;

for (const ipCommand of [
  'link set lo up',
  // Use veth because some kernels lack dummy interfaces.
  'link add dummy0 type veth peer name dummy1',
  'link set dummy0 up',
  'link set dummy1 up',
  `addr add ${DIP}/24 dev dummy0`,
])
  execFileSync('ip', ipCommand.split(' '));
writeFileSync('/proc/sys/net/core/somaxconn', '4096');
if (ownCore.length > 0) execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', '0', String(process.pid)]);

const check = `{ tcp: 80${SUSPECT} }`;
const stored = buildStoredConfig({
  services: SERVICES,
  realservers: Math.ceil(wanted / SERVICES),
  check,
  distinct: true,
});
const { config, vrrpSocket } = getDirectorFiles(folder);
writeFileSync(config, JSON.stringify({ ...stored, config: { ...stored.config, services: [] } }));
const server = startProcess([...otherCores, process.execPath, '-e', SERVER]);
const vrrp = startVrrp(folder, ownCore);
await sleep(WARMUP_MS);

const quiet = new TimerLagMonitor(vrrpSocket);
await sleep(seconds * 1000);
const lateQuiet = await quiet.end();

let checks = 0;
let failed = 0;
const rawio = loadRawio();
const createRealProbe = createProbeFactory({
  sockets: openProbeSockets(rawio),
  streams: createTcpConnector(rawio),
  runScript: () => Promise.resolve({ exitCode: null, problem: 'the benchmark does not run scripts' }),
});
const prober = new Prober({
  clock: systemClock,
  random: Math.random,
  createProbe: (spec) => {
    const probe = createRealProbe(spec);
    return async (signal) => {
      const result = await probe(signal);
      checks += 1;
      if (!result.ok) failed += 1;
      return result;
    };
  },
  shouldDamp: () => true,
  onHealthChange: () => {},
  onWeightChange: () => {},
});
prober.configure(buildProbePlan(stored.config, stored.self));
await sleep(WARMUP_MS);
const watch = new TimerLagMonitor(vrrpSocket);
const [checksBefore, failedBefore, before, from] = [checks, failed, process.cpuUsage(), performance.now()];
await sleep(seconds * 1000);
const { user, system } = process.cpuUsage(before);
const round: RateRound = {
  wanted,
  checks: checks - checksBefore,
  failed: failed - failedBefore,
  elapsedMs: performance.now() - from,
  cpuMs: (user + system) / 1000,
  lateQuiet,
  late: await watch.end(),
};
prober.stop();
await stopProcess(vrrp);
await stopProcess(server);
rmSync(folder, { recursive: true, force: true });
console.log(`RESULT ${JSON.stringify(round)}`);

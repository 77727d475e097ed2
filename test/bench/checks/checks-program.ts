/**
 * Runs inside User-Mode Linux: `checks-program.ts ROUNDS CHECKS SECONDS JIT`. Runs lvs-agent and keepalived alternately
 * with the same health checks against one nginx, which counts them. Prints one RESULT line.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../../wait.ts';
import {
  getDirectorFiles,
  readTreeUsage,
  startProcess,
  startSupervisor,
  startVrrp,
  stopProcess,
} from '../director/processes.ts';
import { TimerLagMonitor } from '../director/timer-lag.ts';
import { buildStoredConfig, DIP, SUSPECT } from '../director/topology.ts';
import { renderKeepalivedConfig } from './keepalived.ts';
import { type CheckRound, KINDS, type Kind, PEERS, type Peer } from './results.ts';

const [rounds = 1, checks = 1, seconds = 1, jit = 1] = process.argv.slice(2).map(Number);
const SERVICES = 5;
/** Long enough for every check to run and for V8 to optimise the hot code. */
const WARMUP_MS = 10_000;

const folder = mkdtempSync('/tmp/bench-');
const realservers = Math.ceil(checks / SERVICES);

const NGINX_CONFIG = `worker_processes 1;
pid ${folder}/nginx.pid;
error_log /dev/null crit;
events { worker_connections 4096; }
http {
  access_log off;
  server {
    listen 80 backlog=4096;
    location = /index.html { default_type text/html; return 200 "web\\n"; }
    location = /count { stub_status; }
  }
}
`;

function fetchPage(path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', path, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      response.on('end', () => resolve(text));
    }).on('error', reject);
  });
}

/** Returns the number of connections that nginx has accepted, excluding this query. */
async function countAccepted(): Promise<number> {
  return Number(/^\s*(\d+) \d+ \d+/m.exec(await fetchPage('/count'))?.[1] ?? Number.NaN) - 1;
}

function startPeer(peer: Peer, kind: Kind) {
  if (peer === 'lvs-agent') return startSupervisor(folder, jit === 0 ? ['--jitless'] : []);
  const conf = join(folder, 'keepalived.conf');
  writeFileSync(conf, renderKeepalivedConfig(kind, SERVICES, realservers), { mode: 0o600 });
  const pids = ['-p', join(folder, 'keepalived.pid'), '-c', join(folder, 'checkers.pid')];
  return startProcess(['keepalived', '--dont-fork', '--check', '-f', conf, ...pids]);
}

/** The VRRP process runs in every round. Its timer lag in the keepalived rounds is the baseline. */
async function runRound(peer: Peer, kind: Kind): Promise<CheckRound> {
  execFileSync('ipvsadm', ['-C']);
  const check = `{ ${kind === 'tcp' ? 'tcp: 80' : 'http: /index.html, port: 80, status: 200'}${SUSPECT} }`;
  const stored = buildStoredConfig({ services: SERVICES, realservers, check, distinct: true });
  const { config, vrrpSocket } = getDirectorFiles(folder);
  writeFileSync(config, JSON.stringify(stored));
  const vrrp = startVrrp(folder);
  const child = startPeer(peer, kind);
  try {
    await sleep(WARMUP_MS);
    const watch = new TimerLagMonitor(vrrpSocket);
    const [countBefore, before, from] = [await countAccepted(), readTreeUsage(child.pid ?? 0), performance.now()];
    await sleep(seconds * 1000);
    const [after, elapsedMs, countAfter] = [
      readTreeUsage(child.pid ?? 0),
      performance.now() - from,
      await countAccepted(),
    ];
    const late = await watch.end();
    return {
      peer,
      kind,
      elapsedMs,
      late,
      // Subtract the connection used to read the counter.
      checks: countAfter - countBefore - 1,
      cpuMs: after.cpuMs - before.cpuMs,
      memoryMb: after.memoryMb,
    };
  } finally {
    await stopProcess(child);
    await stopProcess(vrrp);
  }
}

execFileSync('modprobe', ['-a', 'ip_vs', 'ip_vs_wlc', 'dummy']);
for (const ipCommand of ['link add dummy0 type dummy', 'link set dummy0 up', `addr add ${DIP}/24 dev dummy0`])
  execFileSync('ip', ipCommand.split(' '));
writeFileSync(join(folder, 'nginx.conf'), NGINX_CONFIG);
const nginx = startProcess(['nginx', '-c', join(folder, 'nginx.conf'), '-g', 'daemon off;']);
await waitUntil('nginx responds', () => countAccepted().then(Number.isFinite, () => false), 30_000, 50);
const all: CheckRound[] = [];
for (let number = 0; number < rounds; number++)
  for (const kind of KINDS) for (const peer of PEERS) all.push(await runRound(peer, kind));
await stopProcess(nginx);
console.log(`RESULT ${JSON.stringify(all)}`);

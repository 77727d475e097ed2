/** The programs that the realserver benchmark compares, each with the timing of `lvsctl init` and with its defaults. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { parse } from 'yaml';
import { renderStarterTopology } from '../../../src/controller/commands/init/starter-files.ts';
import { TEMPLATES } from '../../../src/controller/commands/init/templates.ts';
import { run, runScript } from '../../../vm-lab/exec.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { getSubjectPath } from '../subject-path.ts';
import { CHECK_PATH, DIP, HEALTHY, type Pool } from './pools.ts';
import { runRetryScript } from './retry-rules.ts';

export interface Balancer {
  readonly name: string;
  readonly intervalMs: number;
  /** The longest time that the checks need for any of the faults. */
  readonly detectionMs: number;
  start(lab: Lab, pools: readonly Pool[]): Promise<unknown>;
  stop(lab: Lab, pools: readonly Pool[]): Promise<unknown>;
}

const EXAMPLE = new URL(`../../../inventory/topologies/${TEMPLATES.web.example}.yaml`, import.meta.url);
const STARTER_TOPOLOGY = renderStarterTopology(TEMPLATES.web, await readFile(EXAMPLE, 'utf8'));
const { check_defaults, retry_refused, self_drain } = parse(STARTER_TOPOLOGY);
export const INIT_SECTIONS = { check_defaults, retry_refused, self_drain };
const [INIT] = storedConfig(STARTER_TOPOLOGY).config.services;
const SCHEDULER = INIT.scheduler;
const { retries: RETRIES, rise: RISE, ...TIMES } = INIT.realservers[0].checks[0].timing;
const [INTERVAL, TIMEOUT, DELAY] = [TIMES.intervalMs / 1000, TIMES.timeoutMs / 1000, TIMES.retryDelayMs / 1000];

function inSeconds(interval: number, timeout: number, retries: number, delay: number) {
  return { intervalMs: 1000 * interval, detectionMs: 1000 * (interval + (1 + retries) * timeout + retries * delay) };
}

const hasMachines = (pools: readonly Pool[]) => pools.some(({ fault }) => fault === 'rebooted');

export function buildTopology(pools: readonly Pool[], sections: object) {
  const all = [...HEALTHY, ...pools.map(({ victim }) => victim)];
  const toService = ({ vip, victim }: Pool) => ({
    listen: `${vip}:80`,
    mode: 'dr',
    scheduler: SCHEDULER,
    realservers: [...HEALTHY, victim].map(({ name }) => name),
    checks: [{ http: CHECK_PATH, status: 200 }],
  });
  return {
    cluster: 'bench',
    directors: { lb1: { dip: { eth1: DIP } } },
    realservers: Object.fromEntries(
      all.map(({ name, address }) => [name, { rip: address, managed: hasMachines(pools) }]),
    ),
    vrrp: { public: { vrid: 51, prefer: ['lb1'], vips: pools.map(({ vip }) => vip) } },
    services: Object.fromEntries(pools.map((pool, index) => [`pool${index}`, toService(pool)])),
    ...sections,
  };
}

function createLvsctl(sections: object): Pick<Balancer, 'start' | 'stop'> {
  async function changeRules(lab: Lab, pools: readonly Pool[], command: 'start' | 'stop') {
    for (const { victim } of hasMachines(pools) ? [] : pools)
      await runRetryScript(lab, buildTopology(pools, sections), victim.name, command);
  }
  return {
    async start(lab, pools) {
      await writeFile(join(lab.paths.folder, 'topology.yaml'), JSON.stringify(buildTopology(pools, sections)));
      await runLvsctl(lab, 'apply');
      await changeRules(lab, pools, 'start');
    },
    stop: (lab, pools) => runLvsctl(lab, 'destroy').then(() => changeRules(lab, pools, 'stop')),
  };
}

function runLvsctl({ paths }: Lab, command: string) {
  const args = [command, '-t', join(paths.folder, 'topology.yaml'), '-i', paths.inventory, '--yes'];
  return execa(getSubjectPath('bin/lvsctl'), args, { stdin: 'ignore', timeout: 300_000 });
}

function createDaemon(unit: string, path: string, render: (pools: readonly Pool[]) => string) {
  const changeVips = (verb: string, pools: readonly Pool[]) =>
    pools.map(({ vip }) => `ip address ${verb} ${vip}/32 dev eth1`).join('\n');
  return {
    async start(lab: Lab, pools: readonly Pool[]) {
      await run(lab, 'lb1', ['sh', '-c', `cat >${path}`], render(pools));
      const start = `systemctl start ${unit} || { journalctl -n 30 -u ${unit} >&2; exit 1; }`;
      await runScript(lab, 'lb1', `modprobe ip_vs\n${changeVips('add', pools)}\n${start}`);
    },
    stop: (lab: Lab, pools: readonly Pool[]) =>
      runScript(lab, 'lb1', `systemctl stop ${unit}\nipvsadm -C\n${changeVips('del', pools)}`),
  };
}

function createKeepalived(settings: string) {
  const renderServer = ({ address }: Pool['victim']) =>
    `real_server ${address} 80 {\nHTTP_GET {\nurl {\npath ${CHECK_PATH}\nstatus_code 200\n}\n}\n}`;
  const renderService = ({ vip, victim }: Pool) =>
    `virtual_server ${vip} 80 {\nlb_algo ${SCHEDULER}\nlb_kind DR\nprotocol TCP\n${settings}
${[...HEALTHY, victim].map(renderServer).join('\n')}\n}\n`;
  return createDaemon('keepalived', '/etc/keepalived/keepalived.conf', (pools) => pools.map(renderService).join(''));
}

/** The timeouts are those of Debian's haproxy.cfg, unless `settings` replaces them. */
function createHaproxy(settings: string) {
  const renderService = ({ vip, victim }: Pool, index: number) =>
    `listen pool${index}\n  bind ${vip}:80\n  balance roundrobin\n  option httpchk GET ${CHECK_PATH}
${[...HEALTHY, victim].map(({ name, address }) => `  server ${name} ${address}:80 check\n`).join('')}`;
  const defaults = `defaults\n  mode tcp\n  timeout connect 5s\n  timeout client 50s\n  timeout server 50s\n${settings}\n`;
  return createDaemon('haproxy', '/etc/haproxy/haproxy.cfg', (pools) => defaults + pools.map(renderService).join(''));
}

const SAME = inSeconds(INTERVAL, TIMEOUT, RETRIES, DELAY);

export const BALANCERS: readonly Balancer[] = [
  { name: 'lvsctl-init', ...SAME, ...createLvsctl(INIT_SECTIONS) },
  { name: 'lvsctl-defaults', ...inSeconds(5, 2, 2, 1), ...createLvsctl({}) },
  {
    name: 'keepalived-same',
    ...SAME,
    ...createKeepalived(
      `delay_loop ${INTERVAL}\nconnect_timeout ${TIMEOUT}\nretry ${RETRIES}\ndelay_before_retry ${DELAY}\ninhibit_on_failure`,
    ),
  },
  { name: 'keepalived-defaults', ...inSeconds(60, 5, 3, 3), ...createKeepalived('') },
  {
    name: 'haproxy-same',
    ...SAME,
    ...createHaproxy(`  option redispatch 1\n  timeout connect ${TIMEOUT}s\n  timeout check ${TIMEOUT}s
  default-server inter ${INTERVAL}s fastinter ${DELAY}s fall ${1 + RETRIES} rise ${RISE}`),
  },
  { name: 'haproxy-defaults', ...inSeconds(2, 2, 2, 2), ...createHaproxy('') },
];

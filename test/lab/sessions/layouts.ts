/** The layouts in which sessions must survive a failover, and the measurement that the test and the benchmark share. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { SYNC_FLUSH_MS } from '../../../src/model/config/connection-sync.ts';
import { run } from '../../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../../vm-lab/faults.ts';
import { buildClientPrefix, runInLab } from '../../../vm-lab/namespace.ts';
import { getBridgePort } from '../../../vm-lab/network.ts';
import { LVSCTL } from '../../scenarios/lvsctl-process.ts';
import { eventually } from '../../wait.ts';

export const VIP = '10.77.1.100';
export const WEBS = ['web1', 'web2', 'web3'];
export const CONNECTIONS = 300;
/** The first 60 ports are used twice, so that NAT must give 60 connections another port. */
const DISTINCT_PORTS = 240;
/** The addresses of the 200 clients, without those of the machines and VIPs. */
export const CLIENTS = Array.from({ length: 200 }, (_, index) => `10.77.1.${index < 65 ? 30 + index : 50 + index}`);
const ROOT = join(import.meta.dirname, '../../..');

export const sh = (lab, host, text, input?) => run(lab, host, ['sh', '-c', text], input);

export function renderTopology(service, rest = '') {
  return `cluster: shop
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }
  web3: { rip: 10.77.1.23 }
vrrp:
  public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2] }
check_defaults: { interval: 1s }
services:
  app: { listen: ${VIP}:7000, scheduler: rr, checks: [tcp], ${service} }
${rest}
`;
}

export const LAYOUTS = {
  persistence: { topology: renderTopology('mode: dr, persistence: 10m') },
  'source NAT': { topology: renderTopology(`mode: nat, source_nat: ${VIP}`) },
  'no multicast': {
    topology: renderTopology('mode: dr', 'sync: { transport: unicast }'),
    prepare: (lab) => setMulticast(lab, 'off'),
  },
  gateway: {
    topology: await readFile(join(ROOT, 'inventory/topologies/gateway.yaml'), 'utf8'),
    // The client is on the inner network, and web3 is outside.
    server: '10.77.1.23',
    sources: ['10.77.2.253', '10.77.2.254'],
    prepare: (lab) =>
      sh(lab, 'client', 'ip address replace 10.77.2.253/24 dev eth2 && ip route replace 10.77.1.23 via 10.77.2.1'),
  },
};

/** Sets whether the bridge passes multicast to the directors. Broadcasts still pass. */
export async function setMulticast(lab, state) {
  for (const host of ['lb1', 'lb2']) {
    const port = getBridgePort(host, 'front');
    await runInLab(lab.namespace, [
      'ip',
      '-n',
      'fabric',
      'link',
      'set',
      port,
      'type',
      'bridge_slave',
      'mcast_flood',
      state,
    ]);
  }
}

export async function startServers(lab) {
  const program = await readFile(join(import.meta.dirname, 'server.py'), 'utf8');
  const start = `cat >/root/server.py && printf '[Service]\\nExecStart=python3 /root/server.py\\n' >/etc/systemd/system/app.service &&
systemctl daemon-reload && systemctl restart app && until ss -Htln sport 7000 | grep -q .; do sleep 0.2; done`;
  await Promise.all(WEBS.map((host) => sh(lab, host, start, program)));
  await sh(lab, 'client', 'ip -batch -', CLIENTS.map((address) => `address replace ${address}/32 dev eth1\n`).join(''));
}

/** Returns an object with the functions of clients-program.ts, and `stop`. */
export function startClients(lab) {
  const [file, ...args] = [
    ...buildClientPrefix(lab.namespace),
    process.execPath,
    join(import.meta.dirname, 'clients-program.ts'),
  ];
  const child = execa(file, args, { ipc: true, timeout: 1_500_000, reject: false, stderr: 'inherit' });
  let lastId = 0;
  const call =
    (name) =>
    async (...args) => {
      const id = ++lastId;
      const [reply] = await Promise.all([
        child.getOneMessage({ filter: (own) => own.id === id }),
        child.sendMessage({ id, name, args }),
      ]);
      return reply.result;
    };
  const names = ['ask', 'keepAsking', 'stopAsking', 'open', 'count'];
  return { ...Object.fromEntries(names.map((name) => [name, call(name)])), stop: () => child.kill() };
}

/** Returns the operations of a cluster that lvsctl manages. `printed` has the output of the last command. */
export function driveLvsctl(lab) {
  const path = join(lab.paths.folder, 'topology.yaml');
  const cluster = {
    printed: '',
    write: (topology) => writeFile(path, topology),
    async try(...args) {
      const [file, ...words] = [
        ...buildClientPrefix(lab.namespace),
        LVSCTL,
        ...args,
        '-t',
        path,
        '-i',
        lab.paths.inventory,
      ];
      const { exitCode, all } = await execa(file, words, {
        all: true,
        reject: false,
        stdin: 'ignore',
        timeout: 900_000,
      });
      cluster.printed = all;
      return exitCode;
    },
    async run(...args) {
      if ((await cluster.try(...args)) !== 0) throw new Error(`${args.join(' ')} failed:\n${cluster.printed}`);
      return cluster.printed;
    },
    async install(topology) {
      await cluster.write(topology);
      return cluster.run('apply', '--yes', '--allow-removals', '9');
    },
    maintain: () => cluster.run('maintain', 'web*', '--min-healthy', '2s', '--run', 'systemctl restart app; sleep 3'),
    handOver: (_from, to) => cluster.run('failover', '--to', to),
    waitUntilReady: () =>
      eventually(
        () => cluster.try('doctor'),
        (exitCode) => exitCode === 0,
        120_000,
      ),
  };
  return cluster;
}

export async function findMaster(lab, among = ['lb1', 'lb2']) {
  const read = async () => {
    const shown = await Promise.all(among.map((host) => sh(lab, host, `ip -o address show dev eth1 to ${VIP}`)));
    return among.filter((_host, index) => shown[index].trim() !== '');
  };
  const [master] = await eventually(read, (owners) => owners.length === 1, 60_000);
  return [master, master === 'lb1' ? 'lb2' : 'lb1'];
}

export function listFaults(lab, cluster) {
  return {
    async planned(measure) {
      const [master, backup] = await findMaster(lab);
      await cluster.handOver(master, backup);
      return measure();
    },
    async 'power loss'(measure) {
      const [master, backup] = await findMaster(lab);
      await sh(lab, master, 'sync');
      await powerOff(lab, master);
      await findMaster(lab, [backup]);
      const result = await measure();
      await powerOn(lab, master);
      await cluster.waitUntilReady();
      return result;
    },
  };
}

/** Maintains all realservers while the clients keep returning. Returns the realserver of each client afterwards. */
export async function moveClients(cluster, clients, vip = VIP) {
  await clients.ask(vip, CLIENTS);
  const asking = clients.keepAsking(vip, CLIENTS);
  await cluster.maintain();
  await clients.stopAsking();
  await asking;
  return clients.ask(vip, CLIENTS);
}

export async function countMoved(clients, before, vip = VIP) {
  const after = await clients.ask(vip, CLIENTS);
  const moves = after.flatMap((name, at) =>
    name === 'failed' || name !== before[at] ? `${before[at]} → ${name}` : [],
  );
  if (moves.length > 0) console.error(`moved: ${[...new Set(moves)].join(', ')}`);
  return moves.length;
}

let firstPort = 20_000;

export async function openConnections(clients, { server = VIP, sources = CLIENTS } = {}) {
  firstPort += DISTINCT_PORTS;
  const toEnd = (_, index) => [sources[Math.floor(index / DISTINCT_PORTS)], firstPort + (index % DISTINCT_PORTS)];
  await clients.open(server, Array.from({ length: CONNECTIONS }, toEnd));
  // A crash may lose the connections that are younger than the kernel's delay.
  await sleep(SYNC_FLUSH_MS);
}

/** Makes the servers speak first on a quarter of the connections, and the clients on another. */
export async function countLost(lab, clients, patienceMs = 40_000) {
  const sinceMs = Date.now();
  await Promise.all(WEBS.map((host) => sh(lab, host, 'systemctl kill -s USR1 app')));
  return clients.count(sinceMs, patienceMs);
}

/** Returns what each fault costs in a layout that is installed: moved clients, or lost connections. */
export async function measureLayout(name, lab, cluster, clients) {
  const results = {};
  for (const [fault, inject] of Object.entries(listFaults(lab, cluster))) {
    if (name === 'persistence') {
      const before = await moveClients(cluster, clients);
      results[fault] = { moved: await inject(() => countMoved(clients, before)) };
    } else {
      await openConnections(clients, LAYOUTS[name]);
      results[fault] = await inject(() => countLost(lab, clients));
    }
  }
  return results;
}

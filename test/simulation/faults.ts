/**
 * The faults of a story. `begin` returns the function that ends the fault. `isHarmless` marks those that
 * must move nothing, and `isShared` those that all directors see. `needs` names the setting without which the fault
 * cannot happen.
 */
import * as fc from 'fast-check';
import { COMMANDS } from './commands.ts';
import { MACHINES } from './site.ts';

const director = fc.integer({ min: 1, max: 4 });
const program = fc.constantFrom('supervisor', 'vrrp');
/** systemd kills a program that has hung for this long. */
const WATCHDOG_MS = { supervisor: 30_000, vrrp: 10_000 };
const DIRECTIONS = { both: 'to and from', in: 'to', out: 'from' };
const TRAFFIC = {
  everything: () => true,
  eth1: ({ segment }) => segment === 'eth1',
  eth2: ({ segment }) => segment === 'eth2',
  'VRRP packets': ({ protocol }) => protocol === 'vrrp',
  'peer sync': ({ protocol }) => protocol === 'peer-sync',
};
const GROUPS = [
  ['web1', 'web2', 'web3', 'api1'],
  ['web1', 'web2', 'web3'],
  ['api1'],
  ['web1', 'web2'],
  ['web3'],
  ['web1'],
];

function include(set, item) {
  set.add(item);
  return () => set.delete(item);
}

export const FAULTS = {
  power: {
    weight: 3,
    fields: { director, isSlow: fc.boolean() },
    describe: ({ own, isSlow }) => `${own.name} has no power${isSlow ? ', and then its supervisor starts slowly' : ''}`,
    begin({ cluster, own, isSlow }) {
      own.powerOff();
      return () => own.kernel === undefined && cluster.boot(own, isSlow ? 15_000 : undefined);
    },
  },
  stop: {
    fields: { director },
    describe: ({ own }) => `the agent of ${own.name} is stopped`,
    begin({ own }) {
      const stopped = Promise.all(['vrrp', 'supervisor'].map((name) => own.stop(name, true)));
      return () => stopped.then(() => ['vrrp', 'supervisor'].map((name) => own.start(name)));
    },
  },
  crash: {
    fields: { director, program },
    maxS: 20,
    describe: ({ own, program }) => `the ${program} process of ${own.name} is dead`,
    begin({ own, program }) {
      own.kill(program);
      return () => own.start(program);
    },
  },
  pause: {
    fields: { director, program },
    maxS: 35,
    describe: ({ own, program }) => `the ${program} process of ${own.name} is paused`,
    begin({ cluster, promises, own, program }) {
      const process = own.processes[program];
      process?.pause();
      const cancelWatchdog = cluster.time.after(WATCHDOG_MS[program], () => {
        if (process?.state === 'paused') own.kill(program);
        own.start(program);
        promises.recordChange();
      });
      return () => {
        cancelWatchdog();
        process?.resume();
      };
    },
  },
  restart: {
    weight: 3,
    fields: { director },
    maxS: 2,
    isHarmless: true,
    describe: ({ own }) => `the agent of ${own.name} restarts`,
    begin({ own }) {
      const stopped = own.stop('supervisor');
      return () => stopped.then(() => own.start('supervisor'));
    },
  },
  reload: {
    fields: { director },
    maxS: 0.1,
    isHarmless: true,
    describe: ({ own }) => `the spare vrrp process of ${own.name} replaces the active one`,
    begin({ own }) {
      own.kill('vrrp');
      return () => own.start('vrrp');
    },
  },
  cut: {
    weight: 5,
    fields: {
      director,
      traffic: fc.constantFrom('everything', ...Object.keys(TRAFFIC)),
      direction: fc.constantFrom('both', 'both', 'in', 'out'),
    },
    describe: ({ own, traffic, direction }) => `the network drops ${traffic} ${DIRECTIONS[direction]} ${own.name}`,
    begin: ({ cluster, own: { name }, traffic, direction }) =>
      include(cluster.network.cuts, (packet) => {
        const isHit = (direction !== 'in' && packet.from === name) || (direction !== 'out' && packet.to === name);
        return isHit && TRAFFIC[traffic](packet);
      }),
  },
  partition: {
    fields: { director },
    describe: ({ own }) =>
      `the directors up to ${own.name} cannot reach the others, but all reach clients and realservers`,
    begin: ({ cluster, own: { name } }) =>
      include(
        cluster.network.cuts,
        ({ from, to }) => from.startsWith('lb') && to.startsWith('lb') && from <= name !== to <= name,
      ),
  },
  loss: {
    fields: { percent: fc.constantFrom(0, 10, 30), delayMs: fc.constantFrom(0, 200, 1_500) },
    describe: ({ percent, delayMs }) =>
      `${percent}% of the directors' packets are lost, and others take up to ${delayMs} ms`,
    begin: ({ cluster, percent, delayMs }) => include(cluster.network.disturbances, { loss: percent / 100, delayMs }),
  },
  clock: {
    fields: { director, stepS: fc.constantFrom(30, -30, 3_600, -3_600) },
    describe: ({ own, stepS }) => `the clock of ${own.name} is ${Math.abs(stepS)} s ${stepS > 0 ? 'ahead' : 'behind'}`,
    begin({ own, stepS }) {
      own.clockErrorMs += stepS * 1_000;
      return () => {
        own.clockErrorMs -= stepS * 1_000;
      };
    },
  },
  disk: {
    fields: { director },
    isHarmless: true,
    describe: ({ own }) => `the disk of ${own.name} is full`,
    begin({ own }) {
      own.isDiskFull = true;
      return () => {
        own.isDiskFull = false;
      };
    },
  },
  outage: {
    needs: 'hasServices',
    weight: 3,
    fields: { realservers: fc.constantFrom(...GROUPS) },
    isShared: true,
    describe: ({ realservers }) => `${realservers.join(', ')} refuse all directors`,
    begin: ({ cluster, realservers }) =>
      include(cluster.outages, (_name, realserver) => realservers.includes(realserver)),
  },
  selfDrain: {
    needs: 'hasSelfDrain',
    weight: 20,
    fields: { realservers: fc.constantFrom(...GROUPS), reason: fc.constantFrom('shutdown', 'command') },
    isShared: true,
    describe: ({ realservers, reason }) =>
      `${realservers.join(', ')} drain themselves, and are then away for a ${reason === 'command' ? 'deploy' : 'reboot'}`,
    begin({ cluster, promises, record, realservers, reason, forS }) {
      const returns = realservers.map(async (name) => {
        const { selfDrain } = cluster.machines.get(name);
        const isLate = forS * 1_000 > cluster.stored.config.selfDrain?.returnWithinMs - 20_000;
        if (!(await selfDrain.leave(reason)) || isLate) promises.commands.noteFault();
        record(`${name} LEAVES`);
        await cluster.time.sleep(forS * 1_000);
        selfDrain.comeBack();
        record(`${name} RETURNS`);
      });
      return () => Promise.all(returns);
    },
  },
  refusal: {
    needs: 'hasServices',
    weight: 3,
    fields: { director, realservers: fc.constantFrom(...GROUPS) },
    describe: ({ own, realservers }) => `${realservers.join(', ')} refuse ${own.name}`,
    begin: ({ cluster, own, realservers }) =>
      include(cluster.outages, (name, realserver) => name === own.name && realservers.includes(realserver)),
  },
  page: {
    needs: 'hasServices',
    weight: 2,
    fields: { realservers: fc.constantFrom(...GROUPS) },
    isShared: true,
    describe: ({ realservers }) => `${realservers.join(', ')} work, but fail their checks`,
    begin: ({ cluster, realservers }) => include(cluster.brokenPages, [...realservers]),
  },
  address: {
    needs: 'hasWriters',
    weight: 3,
    fields: { address: fc.constantFrom(...MACHINES.web1, ...MACHINES.web2) },
    isShared: true,
    describe: ({ address }) => `the checks of the address ${address} fail`,
    begin: ({ cluster, address }) => include(cluster.brokenPages, [address]),
  },
  switchover: {
    needs: 'hasPools',
    weight: 6,
    fields: { primary: fc.constantFrom('web3', 'web3', 'api1', 'no realserver'), isLasting: fc.boolean() },
    isShared: true,
    describe: ({ primary, isLasting }) => `${primary} has the role${isLasting ? ', for good if it can' : ''}`,
    begin({ cluster, primary, isLasting }) {
      const end = include(cluster.primaries, { name: primary });
      return isLasting && cluster.machines.has(primary) ? () => {} : end;
    },
  },
  claim: {
    needs: 'hasWriters',
    weight: 4,
    fields: { realserver: fc.constantFrom('api1', 'web3') },
    isShared: true,
    describe: ({ realserver }) => `${realserver} claims the role`,
    begin: ({ cluster, realserver }) => include(cluster.claimants, { name: realserver }),
  },
  proxy: {
    weight: 6,
    needs: 'hasProxy',
    fields: { director, state: fc.constantFrom('dead', 'frozen') },
    describe: ({ own, state }) => `the proxy of ${own.name} is ${state}`,
    begin: ({ cluster, own, state }) => include(cluster.proxyFaults, (name) => name === own.name && state),
  },
  proxies: {
    weight: 3,
    needs: 'hasProxy',
    fields: { state: fc.constantFrom('dead', 'frozen') },
    isShared: true,
    describe: ({ state }) => `the proxies of all directors are ${state}`,
    begin: ({ cluster, state }) => include(cluster.proxyFaults, () => state),
  },
  drain: {
    needs: 'hasServices',
    weight: 2,
    fields: { director, isLocal: fc.boolean(), realserver: fc.constantFrom('web1', 'web3', 'web3', 'api1') },
    isShared: true,
    describe: ({ own, isLocal, realserver }) => `${realserver} is drained${isLocal ? ` through ${own.name}` : ''}`,
    begin: ({ cluster, orders, own, isLocal, realserver }) =>
      orders.give('drain', realserver, isLocal ? [own] : cluster.directors),
  },
  block: {
    needs: 'hasServices',
    fields: { director, isLocal: fc.boolean() },
    isHarmless: true,
    describe: ({ own, isLocal }) => `a client is blocked${isLocal ? ` through ${own.name}` : ''}`,
    begin: ({ cluster, orders, own, isLocal }) =>
      orders.give('block', '203.0.113.7', isLocal ? [own] : cluster.directors),
  },
  hold: {
    fields: { director },
    describe: ({ cluster, own }) => `${own.name} is ${cluster.settings.kind === 'bgp' ? 'withdrawn' : 'held'}`,
    begin: ({ cluster, orders, own }) =>
      orders.give(cluster.settings.kind === 'bgp' ? 'withdrawal' : 'hold', own.name, [own]),
  },
  handOver: {
    fields: {},
    maxS: 1,
    describe: () => 'an operator asks the MASTER to hand over',
    begin({ orders }) {
      orders.handOver();
      return () => {};
    },
  },
  ...COMMANDS,
};

/** Short faults end before the agents have reacted, and long ones outlast the time bounds of the promises. */
const seconds = fc.oneof(fc.integer({ min: 1, max: 30 }), fc.integer({ min: 1, max: 80 }));

function anyOf(entries, maxLength = 6) {
  const toRecord = (type, fields) =>
    fc.record({ type: fc.constant(type), atS: fc.nat(60).map((halves) => halves / 2), forS: seconds, ...fields });
  const fault = fc.oneof(
    ...entries.map(([type, { weight = 1, fields }]) => ({ weight, arbitrary: toRecord(type, fields) })),
  );
  return fc.array(fault, { minLength: 1, maxLength, size: 'max' });
}

/** Most faults excuse a move or a failed client, so some stories have none of those. */
export function anyFaults(settings) {
  const possible = Object.entries(FAULTS).filter(([, { needs }]) => needs === undefined || settings[needs]);
  return fc.oneof(
    { weight: 6, arbitrary: anyOf(possible) },
    {
      weight: 2,
      arbitrary: anyOf(
        possible.filter(([type]) => type in COMMANDS),
        3,
      ),
    },
    ...(settings.hasSelfDrain ? [{ weight: 3, arbitrary: anyOf([['selfDrain', FAULTS.selfDrain]], 3) }] : []),
    { weight: 1, arbitrary: anyOf(possible.filter(([, { isHarmless, isShared }]) => isHarmless || isShared)) },
  );
}

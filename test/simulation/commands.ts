/**
 * The lvsctl commands of a story, in the form of faults.ts. A command starts when its fault begins. When the fault ends,
 * the operator repairs what was wrong with it, runs it again if it has not succeeded, and takes back a drain or a
 * withdrawal.
 *
 * A *job* is `{listArguments, isDone, undo}`. The arguments follow the newest topology, and are undefined if it lacks
 * the hosts. `isDone` says whether the cluster is as exit code 0 claims. `onEnd` follows the first run.
 */
import * as fc from 'fast-check';
import { selectDirectorConfig } from '../../src/model/config/per-director.ts';
import { anyEdits, editTopology, findValidConfig, makeTypo, newWeight } from './edits.ts';
import { INTERRUPTIONS } from './lvsctl.ts';
import { readConfig } from './services.ts';
import { toMachine } from './site.ts';
import { loadConfig } from './topology.ts';

const director = fc.integer({ min: 1, max: 4 });
const how = fc.constantFrom('is killed', ...Object.keys(INTERRUPTIONS));
const requests = fc.oneof(fc.nat(3), fc.nat(40));
/** See `Lvsctl`. */
const interruption = fc.option(
  fc
    .record({ how, changes: fc.nat(6), requests })
    .map((own) => ({ ...own, requests: own.requests + Number(own.changes === 0) })),
  { nil: undefined, freq: 3 },
);
const change = {
  edits: anyEdits(3, 5),
  typo: fc.noShrink(fc.oneof({ weight: 1, arbitrary: fc.constant(0) }, { weight: 3, arbitrary: fc.nat() })),
  changesVrid: fc.constantFrom(false, false, false, true),
};
const FLAWS = ['crashes', 'crashes', 'does not start', 'fails to install', 'ignores the VIPs'];
const MACHINE_GROUPS = [
  ['web1', 'web2', 'web3'],
  ['web1', 'web2'],
  ['web3'],
  ['web3', 'api1'],
  ['api1'],
  ['directors'],
];

const describeChange = ({ changesVrid, hasTypo }) =>
  `a change${changesVrid ? ' with a new VRID' : ''}${hasTypo ? ' with a typo' : ''}`;
const describeEnd = ({ interruption: { how = 'is killed', changes = 0, requests = 0 } = {} }) =>
  changes + requests === 0 ? '' : `, and ${how} after ${changes} changes and ${requests} more requests`;

export const COMMANDS = {
  apply: {
    weight: 4,
    fields: {
      ...change,
      changesVrid: fc.boolean(),
      hasTypo: fc.constantFrom(false, false, false, true),
      count: fc.constantFrom(1, 1, 1, 2, 4),
    },
    describe: (fault) => `apply --force --partial of ${describeChange(fault)} dies after ${fault.count} directors`,
    begin: (fault) => applyEdits(fault, ['--force', '--partial'], { counted: /^PUT /, changes: fault.count }),
  },
  trial: {
    weight: 7,
    fields: {
      ...change,
      hasTypo: fc.boolean(),
      isPartial: fc.boolean(),
      // The next apply ends the trial, so it must often come after the agent's own time limit.
      forS: fc.oneof(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 65, max: 110 })),
      interruption,
    },
    describe: (fault) => `apply${fault.isPartial ? ' --partial' : ''} of ${describeChange(fault)}${describeEnd(fault)}`,
    begin: (fault) => applyEdits(fault, fault.isPartial ? ['--partial'] : [], fault.interruption),
  },
  rollback: {
    weight: 2,
    fields: { ...change, interruption },
    describe: (fault) => `apply of ${describeChange(fault)} is followed by rollback${describeEnd(fault)}`,
    begin: rollBack,
  },
  renumber: {
    fields: { interruption },
    describe: (fault) => `all directors get new addresses, and apply follows${describeEnd(fault)}`,
    begin: renumber,
  },
  maintain: {
    weight: 7,
    fields: {
      machines: fc.constantFrom(...MACHINE_GROUPS),
      flaw: fc.option(fc.constantFrom(...FLAWS), { nil: undefined, freq: 2 }),
      lifeS: fc.constantFrom(10, 25, 50, 70),
      reboots: fc.boolean(),
      flags: fc.subarray(['--serial=2', '--max-fail=1', '--min-healthy=0s', '--undo=deploy old']),
      interruption,
      promotes: fc.boolean(),
    },
    describe: (fault) =>
      `maintain ${[...fault.machines, ...(fault.flags ?? [])].join(' ')} installs ${describeRelease(fault)}${describeEnd(fault)}${fault.promotes ? '; a replica that it leaves drained gets the role' : ''}`,
    begin: maintain,
  },
  failover: {
    weight: 3,
    fields: { director, interruption },
    describe: (fault) =>
      `${fault.cluster.settings.kind === 'bgp' ? 'withdraw' : 'failover --to'} ${fault.own.name}${describeEnd(fault)}`,
    begin: (fault) => perform(fault, (fault.cluster.settings.kind === 'bgp' ? toWithdrawal : toFailover)(fault)),
  },
  drainAndWait: {
    needs: 'hasServices',
    weight: 2,
    fields: { machine: fc.constantFrom('web1', 'web2', 'web3', 'api1'), interruption },
    describe: (fault) => `drain --wait ${fault.machine}${describeEnd(fault)}`,
    begin: (fault) => perform(fault, toDrain(fault)),
  },
  inspect: {
    weight: 2,
    fields: { command: fc.constantFrom('status', 'doctor') },
    isHarmless: true,
    describe: ({ command }) => `an operator runs ${command}`,
    begin({ operator, command }) {
      const running = operator.run({ listArguments: () => (command === 'status' ? [command, '--json'] : [command]) });
      return () => running;
    },
  },
};

/** @param first - the job of the first run */
function perform({ operator, interruption }, job, first = job, repair = () => {}) {
  const running = operator.run(first, interruption).finally(first.onEnd);
  return async () => {
    const lvsctl = await running;
    repair();
    await operator.complete(job, lvsctl?.exitCode === 0 && first.listArguments === job.listArguments);
  };
}

/** Applies a topology, by default the newest one. */
export function toApply(flags = [], topology?) {
  return {
    topology,
    listArguments: () => ['apply', '--yes', '--allow-removals=9', ...flags],
    isDone: ({ cluster, argv, hash }) =>
      cluster.directors.every((own) => runs(own, hash) || (argv.includes('--partial') && own.host.boots > 0)),
  };
}

const runs = (own, hash) => own.stored.hash === hash && !own.isOnTrial;
const newVrid = (tree) => Object.values(tree.vrrp ?? { none: {} })[0].vrid++;

function editFile({ cluster, promises, edits = [newWeight], changesVrid }) {
  cluster.provision();
  const [before, modes] = [listRoles(cluster.stored), mapModes(cluster.stored)];
  const { tree, texts } = editTopology(cluster.topology, [...edits, ...(changesVrid ? [newVrid] : [])]);
  cluster.setTopology(tree, texts);
  // The site takes a role check for the truth, so a realserver fails as soon as it gets one.
  const getsRole = listRoles(cluster.stored).some((own) => !before.includes(own));
  const changesMode = mapModes(cluster.stored)
    .entries()
    .some(([port, mode]) => (modes.get(port) ?? mode) !== mode);
  if (getsRole || changesMode || !promises.canServeAll(cluster.stored)) promises.commands.noteFault();
}

const mapModes = ({ config }) => new Map(config.services.map(({ listen, mode }) => [listen[0]?.port, mode]));

function listRoles({ config }) {
  return config.directors.flatMap(({ name: self }) =>
    readConfig({ config: selectDirectorConfig(config, self), self }).services.flatMap(({ id, members }) =>
      members.flatMap(({ hasRole, machine }) => (hasRole ? `${self} ${id} ${machine}` : [])),
    ),
  );
}

/** `mistake` is an edit that only the first run has. */
function applyEdits(fault, flags, interruption) {
  const { cluster, promises, hasTypo, typo = 0, mistake = hasTypo && makeTypo(typo) } = fault;
  editFile(fault);
  const [job, mistyped] = [toApply(), mistake && editTopology(cluster.topology, [mistake]).tree];
  if (!mistyped || !findValidConfig(mistyped))
    return perform({ ...fault, interruption }, job, flags.length > 0 ? toApply(flags) : job);
  const { hash } = loadConfig(mistyped);
  if (hash !== cluster.stored.hash) cluster.mistakes.set(hash, cluster.stored.hash);
  cluster.edits.push(`at first with a typo in ${findDifference(cluster.topology, mistyped)}`);
  promises.commands.noteFault();
  return perform({ ...fault, interruption }, job, toApply(flags, mistyped));
}

/** Returns the path of the first value in which two trees differ. */
function findDifference(one, other) {
  const key = Object.keys(other).find((name) => JSON.stringify(one?.[name]) !== JSON.stringify(other[name]));
  return typeof other[key] === 'object' ? `${key}.${findDifference(one?.[key], other[key])}` : key;
}

/** The operator corrects the file afterwards, unless another one has changed it. */
function rollBack(fault) {
  const { cluster, operator, interruption } = fault;
  const [before, { hash }] = [cluster.topology, cluster.stored];
  const wasApplied = cluster.directors.every((own) => runs(own, hash));
  editFile(fault);
  const { topology, stored } = cluster;
  const isAlone = () => wasApplied && cluster.topology === topology;
  const earlier = operator.runs.length;
  // An apply of another file in between is the one that the rollback takes back.
  const isOvertaken = () => operator.runs.slice(earlier).some((run) => run.job.topology !== undefined);
  const job = {
    listArguments: () => (isAlone() && stored.hash !== hash ? ['rollback', '--yes', '--allow-removals=9'] : undefined),
    isDone: () => !isAlone() || isOvertaken() || cluster.directors.every((own) => runs(own, hash)),
  };
  const running = operator.run(toApply()).then(({ exitCode }) => exitCode === 0 && operator.run(job, interruption));
  return async () => {
    const lvsctl = await running;
    // A rollback that has finished, but was killed before its exit, would be taken back by another one.
    if (lvsctl && lvsctl.exitCode !== 0 && !job.isDone()) await operator.run(job);
    if (isAlone()) cluster.setTopology(before);
    await operator.complete(toApply());
  };
}

function renumber(fault) {
  const { cluster, promises } = fault;
  const edit = ({ directors }) => {
    for (const own of cluster.directors) {
      own.renumber(own.address.replace(/\d+$/, (number) => Number(number) + 10));
      directors[own.name].dip.eth1[0] = own.address;
    }
  };
  cluster.provision();
  promises.commands.noteFault();
  editFile({ ...fault, edits: [edit] });
  const running = cluster.time.sleep(5_000).then(() => perform(fault, toApply()));
  return async () => (await running)();
}

function describeRelease({ flaw, lifeS, reboots }) {
  const what = flaw === undefined ? 'a good release' : `a release that ${flaw}`;
  return `${what}${flaw === 'crashes' ? ` after ${lifeS} s` : ''}${reboots ? ', with a reboot' : ''}`;
}

/** Returns the name that a machine has in the newest topology. */
const findName = ({ stored }, machine) =>
  stored.config.realservers.find(({ rips }) => toMachine(rips[0]) === machine)?.name;

function maintain(fault) {
  const { cluster, machines, flaw, lifeS, reboots, flags = [] } = fault;
  const [name, release] = [`r${cluster.releases.size}`, { flaw, lifeS, reboots }];
  cluster.releases.set(name, release).set('old', {});
  const command = `deploy ${name}`;
  const listHosts = (own) =>
    machines[0] === 'directors'
      ? own.directors.map(({ host }) => [host.name, host])
      : machines.flatMap((machine) =>
          findName(own, machine) ? [[findName(own, machine), own.machines.get(machine)]] : [],
        );
  const job = {
    command,
    listArguments(own, more = []) {
      const names = listHosts(own).map(([name]) => name);
      return names.length === 0 ? undefined : ['maintain', ...names, '--run', command, ...flags, ...more];
    },
    listHosts,
    isDone: ({ hosts }) => hosts.every(([, { work }]) => work.succeeded.includes(command)),
  };
  // By default, a host that does not come back would make the episode five minutes longer.
  const impatient = { ...job, listArguments: (own) => job.listArguments(own, ['--timeout=45s']) };
  const first = { ...(flaw === undefined ? job : impatient), onEnd: () => fault.promotes && promoteDrained(fault) };
  const repair = () => {
    release.flaw = undefined;
    for (const host of cluster.hosts) if (host.release === release) host.repair();
  };
  return perform(fault, job, first, repair);
}

/** The database knows nothing of drains. */
function promoteDrained({ cluster, promises, machines }) {
  const drained = cluster.directors.flatMap((own) => (own.answers ? own.overrides : []));
  const isDrained = (machine) => drained.some(({ realserver }) => realserver === findName(cluster, machine));
  const name = machines.find((own) => ['web3', 'api1'].includes(own) && isDrained(own));
  if (!cluster.settings.hasPools || name === undefined) return;
  cluster.log(`${name} gets the role`);
  cluster.primaries.add({ name });
  promises.commands.noteFault();
  promises.recordChange();
}

function toFailover({ own }) {
  return {
    listArguments: () => ['failover', '--to', own.name, '--yes'],
    isDone: ({ cluster }) =>
      cluster.vips.every((vip) => (cluster.isBlind ? own.holds(vip) : cluster.listNextHops(vip)[0] === own)),
  };
}

function toWithdrawal({ own: { name } }) {
  return {
    listArguments: () => ['withdraw', name],
    isDone: ({ cluster }) => cluster.listNextHops(cluster.vips[0]).every((hop) => hop.name !== name),
    order: ['withdrawal', name],
    undo: { listArguments: () => ['announce', name], ends: ['withdrawal', name] },
  };
}

function toDrain({ machine }) {
  const withName =
    (command, ...flags) =>
    (own) =>
      findName(own, machine) && [command, findName(own, machine), ...flags];
  return {
    listArguments: withName('drain', '--wait'),
    isDone: ({ cluster }) => !cluster.machines.get(machine).hasSessions,
    order: ['drain', machine],
    undo: { listArguments: withName('undrain'), ends: ['drain', machine] },
  };
}

/** A story is a cluster and a list of faults. Playing it gives the same result every time. */

import * as fc from 'fast-check';
import { Cluster } from './cluster.ts';
import { COMMANDS } from './commands.ts';
import { anyEdits } from './edits.ts';
import { anyFaults, FAULTS } from './faults.ts';
import { Operator } from './operator.ts';
import { Promises } from './promises.ts';
import { DEFAULT_SETTINGS } from './topology.ts';

/** The cluster has elected its MASTER by this time, which is second 0 of the story. */
const START_S = 10;
/** How long a cluster is watched after it should have settled. */
const WATCH_MS = 5_000;
const STEP_S = 1;
const LONGEST_STORY_MS = 3_000_000;

/** True in one of `count` cases, and shrinks to false. */
const oneIn = (count) => fc.integer({ min: 1, max: count }).map((value) => value === count);

const anySettings = fc.record({
  kind: fc.constantFrom('vrrp', 'bgp', 'sync-group', 'vrrp', 'bgp', 'two-instances'),
  directors: fc.constantFrom(2, 2, 2, 2, 2, 1, 1, 3, 3, 4),
  preempts: oneIn(2),
  failsOpen: oneIn(2).map((isOff) => !isOff),
  withdraws: oneIn(2),
  usesMulticast: oneIn(4),
  hasFastChecks: oneIn(3).map((isDefault) => !isDefault),
  hasClients: oneIn(6).map((isIdle) => !isIdle),
  hasLargeTable: oneIn(8),
  hasIpv6: oneIn(5),
  edits: anyEdits(12, 2),
});

const anyStoryWith = (purpose) =>
  fc.record({
    settings: anySettings.map((settings) => ({ ...settings, ...purpose })),
    faults: anyFaults({ ...DEFAULT_SETTINGS, ...purpose }),
    seed: fc.noShrink(fc.nat()),
  });

export const anyStory = fc.oneof(
  { weight: 5, arbitrary: anyStoryWith({}) },
  { weight: 4, arbitrary: anyStoryWith({ hasPools: true }) },
  { weight: 2, arbitrary: anyStoryWith({ hasSelfDrain: true }) },
  { weight: 1, arbitrary: anyStoryWith({ hasSelfDrain: true, hasPools: true }) },
  { weight: 3, arbitrary: anyStoryWith({ hasPools: true, hasWriters: true }) },
  { weight: 1, arbitrary: anyStoryWith({ hasPools: true, hasWriters: true, hasSelfDrain: true }) },
  { weight: 1, arbitrary: anyStoryWith({ hasProxy: true }) },
  { weight: 1, arbitrary: anyStoryWith({ hasProxy: true, hasServices: false }) },
);

export async function startCluster(settings, seed = 1) {
  const cluster = new Cluster(settings, seed);
  const { listingMs } = cluster;
  cluster.listingMs = 0;
  for (const director of cluster.directors) cluster.boot(director);
  await cluster.run(START_S);
  cluster.listingMs = listingMs;
  return cluster;
}

/** @returns the cluster, the broken promise if there is one, the runs of lvsctl, and the story as text */
export async function playStory({ settings, faults, seed = 1 }, observe = (_cluster) => {}) {
  const cluster = await startCluster(settings, seed);
  const promises = new Promises(cluster);
  const operator = new Operator(cluster, promises);
  const stage = { cluster, operator, promises, unfinished: faults.length };
  const lines = faults.toSorted((one, other) => one.atS - other.atS).map((fault) => schedule(stage, fault));
  cluster.onTick = () => {
    promises.check();
    observe(cluster);
  };
  const isSettled = () =>
    stage.unfinished === 0 && promises.quietMs > promises.bounds.settleMs + WATCH_MS && promises.traffic.isSettled;
  const settle = async () => {
    while (!isSettled()) await cluster.time.sleep(STEP_S * 1_000);
  };
  await runUntil(
    cluster,
    promises,
    settle().then(() => operator.finish(settle)),
  );
  // With a topology that cannot serve, a command is right to fail.
  for (const doubt of promises.canServeAll(cluster.stored) ? operator.doubts : [])
    if (promises.broken === undefined && (await succeedsOnNewCluster(cluster, doubt)))
      promises.break(15, `lvsctl ${doubt.lvsctl.argv.join(' ')} exits with ${doubt.lvsctl.exitCode} after the repair`);
  const { broken } = promises;
  const ending = broken ? [`${broken.atMs / 1_000} s: promise ${broken.promise} is broken: ${broken.text}`] : [];
  return {
    cluster,
    broken,
    runs: operator.runs,
    text: [describeSettings(cluster.settings), ...cluster.edits, ...lines, ...ending].join('\n'),
  };
}

async function runUntil(cluster, promises, work) {
  let isOver = false;
  const ended = work.finally(() => (isOver = true));
  while (promises.broken === undefined && !isOver) {
    if (cluster.time.nowMs > LONGEST_STORY_MS) promises.break(6, 'the story does not end');
    await cluster.run(STEP_S);
  }
  for (const lvsctl of promises.commands.running) lvsctl.kill();
  return isOver ? ended : undefined;
}

/** A command may be right to refuse, for example to drain the only realserver. It then does so without any history too. */
async function succeedsOnNewCluster({ settings, primary, directors, releases, topology: newest }, { job, topology }) {
  const cluster = await startCluster({ ...settings, topology, primary });
  const promises = new Promises(cluster);
  await cluster.time.run(promises.bounds.settleMs);
  cluster.provision();
  cluster.setTopology(newest);
  for (const [index, own] of cluster.directors.entries())
    if (own.address !== directors[index].address) own.renumber(directors[index].address);
  for (const entry of releases) cluster.releases.set(...entry);
  return (await runUntil(cluster, promises, new Operator(cluster, promises).run(job)))?.exitCode === 0;
}

function schedule(stage, fault) {
  const { cluster, operator, promises } = stage;
  const { describe, begin, maxS = Infinity, isHarmless, isShared } = FAULTS[fault.type] ?? fault;
  const own = cluster.directors[((fault.director ?? 1) - 1) % cluster.directors.length];
  const given = { ...fault, cluster, operator, promises, orders: promises.orders, own };
  const [text, forS] = [describe(given), Math.min(fault.forS, maxS)];
  const innocent = isHarmless || isShared ? { promise: isShared ? 4 : 5, text } : undefined;
  const record = (word) => {
    cluster.log(`${word}: ${text}`);
    // Beside a fault of one director, a shared one can decide which of them is better.
    const isAlone = isHarmless || (!stage.hasLocalFault && promises.areDirectorsAlike);
    promises.recordChange(isAlone ? innocent : undefined);
    if (innocent === undefined) stage.hasLocalFault = true;
    if (fault.type === 'selfDrain') promises.commands.noteSelfDrain();
    else if (!(fault.type in COMMANDS)) promises.commands.noteFault();
  };
  cluster.time.after(fault.atS * 1_000, async () => {
    record('BEGINS');
    promises.faults.add(fault);
    const end = begin({ ...given, record });
    await cluster.time.sleep(forS * 1_000);
    record('ENDS');
    await end();
    promises.faults.delete(fault);
    stage.unfinished--;
  });
  return `${START_S + fault.atS} s to ${START_S + fault.atS + forS} s: ${text}`;
}

function describeSettings({ kind, directors, edits: _edits, primary: _primary, ...flags }) {
  const unused = kind === 'bgp' ? ['preempts', 'usesMulticast'] : ['withdraws'];
  const set = Object.keys(flags).filter((name) => flags[name] && !unused.includes(name));
  return `${directors} directors, ${kind} (${set.join(', ')})`;
}

/**
 * Measures what a crash and a join of one of three directors cost, beside plain `mh` with the same BIRD. Half of the
 * connections are older than the change of the realservers, and half are younger.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { runScript } from '../../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../../vm-lab/faults.ts';
import { getLabPaths } from '../../../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../../../vm-lab/lifecycle.ts';
import { sendSignal } from '../../../vm-lab/namespace.ts';
import { openLab } from '../../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../../vm-lab/traffic.ts';
import { findKernelPids } from '../../../vm-lab/virtual-machine.ts';
import { lvsctl, topologyPath } from '../../lab/cluster-commands.ts';
import { withEdited } from '../../lab/layout-commands.ts';
import { DIRECTORS, openConnections, URL, VIP, waitForNextHops, withoutWeb1 } from '../../lab/scale-out/steps.ts';
import { formatGoal, reportPromise } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { buildThisTree } from '../subject.ts';

const [IDLE, DOWNLOADS] = [300, 10];
const INTERVAL_MS = 10;
/** The default of 300 ms × 3. */
const BFD_DETECTION_MS = 900;
/** The kernel holds a sync message back for up to this long. */
const SYNC_DELAY_MS = 3_000;
const WEIGHTS = { 21: 1, 22: 2, 23: 1 };

const CHANGES = { none: 'no change', drain: 'web3 drained', add: 'web1 added' };
const DEFAULTS = { changes: 3, peer: 1 };
const USAGE = `npm run bench -- scale-out [--changes N] [--peer 0]
Counts the connections that a crash and a join of a director lose, beside plain mh.
  --changes  runs only the first N of: ${Object.values(CHANGES).join(', ')} (default ${DEFAULTS.changes})
  --peer     0 skips plain mh`;

async function runLvsctl(lab, ...args) {
  const { exitCode, stdout, stderr } = await lvsctl(lab, args);
  if (exitCode !== 0) throw new Error(`lvsctl ${args.join(' ')} exited with ${exitCode}\n${stdout}\n${stderr}`);
}

function createManagedSite(lab) {
  const topology = topologyPath('bgp');
  const apply = (path) => runLvsctl(lab, 'apply', path, '--yes');
  return {
    name: 'lvsctl',
    prepare: async (change) => {
      if (change !== 'add') return;
      await runLvsctl(lab, 'undrain', 'web3', '-t', topology);
      await withEdited('bgp', (text) => `${withoutWeb1(text)}    drain: { timeout: 1s }\n`, apply);
    },
    change: async (change) => {
      if (change === 'drain') await runLvsctl(lab, 'drain', 'web3', '-t', topology);
      if (change === 'add') await apply(topology);
    },
    join: async () => {},
  };
}

/** The realservers and BIRD stay as lvsctl has left them. A returning director gets the current table in one go. */
async function createPlainSite(lab) {
  const onAll = (script) => Promise.all(DIRECTORS.map((director) => runScript(lab, director, script)));
  const toServer = (flag, host, weight) => `ipvsadm ${flag} -t ${VIP}:80 -r 10.77.1.${host} -g -w ${weight}`;
  let weights = WEIGHTS;
  const renderSetup = () => `ipvsadm -C
ipvsadm -A -t ${VIP}:80 -s mh -b mh-port,mh-fallback
${Object.entries(weights)
  .map(([host, weight]) => toServer('-a', host, weight))
  .join('\n')}
sysctl -qw net.ipv4.vs.sloppy_tcp=1 net.ipv4.vs.schedule_icmp=1
[ -e /sys/class/net/lvs0 ] || ip link add lvs0 up type dummy
ip address replace ${VIP}/32 dev lvs0`;
  await onAll(`systemctl disable --quiet --now lvs-agent; sync; ip link delete lvs1
ipvsadm --stop-daemon master; ipvsadm --stop-daemon backup`);
  return {
    name: 'plain mh',
    prepare: async (change) => {
      weights = change === 'add' ? { 22: 2, 23: 1 } : WEIGHTS;
      await onAll(renderSetup());
    },
    change: async (change) => {
      weights = change === 'drain' ? { ...WEIGHTS, 23: 0 } : WEIGHTS;
      if (change !== 'none') await onAll(change === 'drain' ? toServer('-e', 23, 0) : toServer('-a', 21, 1));
    },
    join: () => runScript(lab, 'lb3', renderSetup()),
  };
}

/** Returns the time from the crash until no new connection fails any more. */
async function crash(lab) {
  const load = startRequests(lab, URL, { intervalMs: INTERVAL_MS, timeoutMs: 900, freshSource: true });
  const pids = await findKernelPids(lab.namespace, 'lb3');
  await load.until(({ succeeded }) => succeeded > 200, 30_000);
  const crashMs = Date.now();
  for (const pid of pids) sendSignal(pid, 'SIGKILL');
  await load.until(({ lastSuccessMs }) => lastSuccessMs > crashMs + 4_000, 30_000);
  await load.stop();
  await powerOff(lab, 'lb3');
  await waitForNextHops(lab, ['lb1', 'lb2']);
  return Math.round(Math.max(crashMs, ...load.failures.map(({ startedMs }) => startedMs + INTERVAL_MS)) - crashMs);
}

/** Returns the number of new connections that failed. */
async function join(lab, site) {
  const load = startRequests(lab, URL, { intervalMs: 2 * INTERVAL_MS, timeoutMs: 5_000, freshSource: true });
  await powerOn(lab, 'lb3');
  await site.join();
  await waitForNextHops(lab, DIRECTORS);
  const joinedMs = Date.now();
  await load.until(({ lastSuccessMs }) => lastSuccessMs > joinedMs + 2_000, 30_000);
  return (await load.stop()).failed;
}

async function measure(lab, site, change) {
  await site.prepare(change);
  await waitForNextHops(lab, DIRECTORS);
  const openHalf = () => openConnections(lab, IDLE / 2, DOWNLOADS / 2);
  const [forCrash, forJoin] = [[await openHalf()], [await openHalf()]];
  await site.change(change);
  for (const set of [forCrash, forJoin]) set.push(await openHalf());
  const countLost = async (set) => (await Promise.all(set.map((count) => count()))).reduce((a, b) => a + b);
  await sleep(SYNC_DELAY_MS);
  const gapMs = await crash(lab);
  const lostInCrash = await countLost(forCrash);
  const failed = await join(lab, site);
  const lostInJoin = await countLost(forJoin);
  console.log(
    `${site.name}, ${CHANGES[change]}: crash: ${lostInCrash} of ${IDLE + DOWNLOADS} lost, gap ${gapMs} ms; join: ${lostInJoin} lost, ${failed} new connections failed`,
  );
  return { lost: lostInCrash + lostInJoin + failed, gapMs };
}

export async function benchScaleOut(args: readonly string[]) {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  const changes = Object.keys(CHANGES).slice(0, Math.max(1, numbers.changes));
  await buildThisTree();
  const paths = getLabPaths('bench');
  await stopLab(paths);
  await startLab(paths, { scaleOut: true });
  try {
    const lab = await openLab('bench');
    await runLvsctl(lab, 'apply', topologyPath('bgp'), '--yes');
    const results = [];
    for (const change of changes) results.push(await measure(lab, createManagedSite(lab), change));
    if (numbers.peer > 0) {
      const plain = await createPlainSite(lab);
      for (const change of changes) await measure(lab, plain, change);
    }
    const isGapShort = results.every(({ gapMs }) => gapMs <= BFD_DETECTION_MS + 100);
    reportPromise(
      'no connection is lost',
      results.every(({ lost }) => lost === 0),
    );
    console.log(formatGoal({ text: 'the gap is at most the BFD detection time plus 100 ms', met: isGapShort }));
  } finally {
    await stopLab(paths);
  }
}

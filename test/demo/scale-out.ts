/** The demo of three active directors behind a BGP router: the spread of the traffic, a power-off and a rejoin. */
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { type Lab, openLab } from '../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { sh } from '../lab/cluster-commands.ts';
import { DIRECTORS, openConnections, URL, waitForNextHops, waitForSync } from '../lab/scale-out/steps.ts';
import { eventually } from '../wait.ts';
import {
  check,
  LAB,
  lvsctl,
  paths,
  printHeading,
  RECOVERY_TIMEOUT_MS,
  REQUEST_COUNT,
  REQUEST_TIMEOUT_MS,
} from './steps.ts';

const IDLE_CONNECTIONS = 300;
const options = ['-t', 'inventory/topologies/bgp.yaml', '-i', paths.inventory];
const plan = { timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true };

/** The counter leaves out synced connections. The kernel updates it every two seconds. */
function countScheduled(lab: Lab, directors): Promise<number[]> {
  const read = (name) => sh(lab, name, "awk 'NR == 3 { print $1 }' /proc/net/ip_vs_stats");
  return Promise.all(directors.map(async (name) => Number(`0x${await read(name)}`)));
}

async function showSpread(lab: Lab, directors: readonly string[]): Promise<void> {
  let [before, sinceMs] = [[], 0];
  await eventually(
    async () => {
      const now = await countScheduled(lab, directors);
      if (now.join() !== before.join()) [before, sinceMs] = [now, Date.now()];
    },
    () => Date.now() - sinceMs > 2_500,
    RECOVERY_TIMEOUT_MS,
  );
  const { failed } = await startRequests(lab, URL, { ...plan, count: REQUEST_COUNT }).report;
  check(failed === 0, `all ${REQUEST_COUNT} requests succeeded`);
  const counts = await eventually(
    async () => (await countScheduled(lab, directors)).map((count, index) => count - before[index]),
    (all) => all.reduce((sum, count) => sum + count) >= REQUEST_COUNT,
    RECOVERY_TIMEOUT_MS,
  );
  for (const [index, count] of counts.entries())
    console.log(`${directors[index]}: ${String(count).padStart(3)} connections ${'#'.repeat(count / 5)}`);
  check(Math.min(...counts) > REQUEST_COUNT / directors.length / 2, `${directors.join(', ')} shared the traffic`);
}

/** Runs `event` while the client sends a request every 10 ms and holds idle connections. */
async function withClients(lab: Lab, directors: readonly string[], event: () => Promise<void>) {
  const countLost = await openConnections(lab, IDLE_CONNECTIONS, 0);
  const traffic = startRequests(lab, URL, plan);
  let lost = 0;
  try {
    await waitForSync(lab, directors);
    await traffic.until(({ succeeded }) => succeeded > 100, RECOVERY_TIMEOUT_MS);
    await event();
    const doneMs = Date.now();
    await traffic.until(({ lastSuccessMs }) => lastSuccessMs > doneMs + REQUEST_TIMEOUT_MS, RECOVERY_TIMEOUT_MS);
  } finally {
    await traffic.stop();
    lost = await countLost();
  }
  const { failed, sent } = await traffic.report;
  console.log(`${failed} of ${sent} requests failed. ${lost} of ${IDLE_CONNECTIONS} idle connections were lost.`);
  check(lost === 0, 'no idle connection was lost');
  return traffic.failures;
}

async function showPowerOff(lab: Lab): Promise<void> {
  let goneMs = 0;
  const failures = await withClients(lab, DIRECTORS, async () => {
    console.log(`$ lvsctl lab fault power-off lb1 --name ${LAB}`);
    await powerOff(lab, 'lb1');
    await waitForNextHops(lab, ['lb2', 'lb3']);
    goneMs = Date.now();
    console.log('BFD has noticed the crash, and the router uses only lb2 and lb3.');
    console.log('Until then, a third of the requests had to wait for TCP to send a packet again.');
  });
  check(
    failures.every(({ startedMs }) => startedMs <= goneMs),
    'no request failed after that',
  );
}

async function showRejoin(lab: Lab): Promise<void> {
  const failures = await withClients(lab, ['lb2', 'lb3'], async () => {
    console.log(`$ lvsctl lab fault power-on lb1 --name ${LAB}`);
    await powerOn(lab, 'lb1');
    await waitForNextHops(lab, DIRECTORS);
    await lvsctl(['status', ...options]);
  });
  check(failures.length === 0, 'no request failed');
}

export async function runScaleOutDemo(labOptions: readonly string[]): Promise<void> {
  printHeading('Start six virtual machines: three directors and three realservers. The client is the BGP router.');
  await lvsctl(['lab', 'up', '--name', LAB, ...labOptions]);
  const lab = await openLab(LAB);
  printHeading('Apply the topology. Each director announces the VIP by BGP.');
  await lvsctl(['apply', ...options, '--yes']);
  await waitForNextHops(lab, DIRECTORS);
  printHeading(`Send ${REQUEST_COUNT} requests to the VIP. The router spreads them over the directors.`);
  await showSpread(lab, DIRECTORS);
  printHeading(`Power off lb1 while the client holds ${IDLE_CONNECTIONS} connections and sends a request every 10 ms.`);
  await showPowerOff(lab);
  printHeading(`Send ${REQUEST_COUNT} more requests.`);
  await showSpread(lab, ['lb2', 'lb3']);
  printHeading('Power lb1 on again. It copies the connections of the others, and only then announces.');
  await showRejoin(lab);
  printHeading(`Send ${REQUEST_COUNT} more requests.`);
  await showSpread(lab, DIRECTORS);
}

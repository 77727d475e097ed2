/**
 * The demo of a VRRP pair: sends traffic, powers off the MASTER and maintains the realservers. The failover gap is only
 * reported, because it depends on the load of this machine.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { RequestsReport } from '../../vm-lab/load/fixed-rate-requests.ts';
import { type Lab, openLab } from '../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import {
  check,
  LAB,
  LVSCTL,
  lvsctl,
  paths,
  printHeading,
  RECOVERY_TIMEOUT_MS,
  REQUEST_COUNT,
  REQUEST_TIMEOUT_MS,
  ROOT,
} from './steps.ts';

const TOPOLOGY = 'inventory/topologies/dr.yaml';
const VIP_URL = 'http://10.77.1.100/index.html';
/** The master_down interval of lb2, with 1 s advertisements and priority 100 (RFC 9568 section 6.1). */
const MASTER_DOWN_MS = 3000 + ((256 - 100) / 256) * 1000;
/** By how much the gap may exceed master_down on an idle machine. A longer gap gets a note but is not an error. */
const TOLERANCE_MS = 50;

const options = ['-t', TOPOLOGY, '-i', paths.inventory];

async function countRequests(lab: Lab): Promise<void> {
  const plan = { count: REQUEST_COUNT, timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true };
  const { servers, failed } = await startRequests(lab, VIP_URL, plan).report;
  for (const [server, { count }] of Object.entries(servers).sort()) console.log(`${server}: ${count} requests`);
  const [web1, web2] = [servers['web1']?.count ?? 0, servers['web2']?.count ?? 0];
  console.log(`failed: ${failed}`);
  check(failed === 0 && web1 + web2 === REQUEST_COUNT, `all ${REQUEST_COUNT} requests succeeded`);
  check(Math.abs(web1 - REQUEST_COUNT / 3) <= 1, 'web2 received twice as many requests as web1');
}

async function measureFailover(lab: Lab): Promise<void> {
  const traffic = startRequests(lab, VIP_URL, { timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true });
  try {
    await traffic.until(({ succeeded }) => succeeded > 100, 20_000);
    console.log(`$ lvsctl lab fault power-off lb1 --name ${LAB}`);
    await powerOff(lab, 'lb1');
    const offMs = Date.now();
    const hasRecovered = await traffic
      .until(({ lastSuccessMs }) => lastSuccessMs > offMs + MASTER_DOWN_MS + 2000, RECOVERY_TIMEOUT_MS)
      .then(
        () => true,
        () => false,
      );
    check(hasRecovered, 'the service is available again');
  } finally {
    await traffic.stop();
  }
  const report = await traffic.report;
  printFailoverReport(report);
  // A request that started shortly before the gap may still have been in flight when lb1 lost power.
  const { fromMs, toMs } = report.longestGap;
  const isInGap = ({ startedMs }: { startedMs: number }) =>
    startedMs >= fromMs - REQUEST_TIMEOUT_MS && startedMs <= toMs;
  check(traffic.failures.every(isInGap), 'no request failed before or after the failover');
}

function printFailoverReport({ longestGap, failed, sent, latestBeginMs }: RequestsReport): void {
  console.log(`Failover gap: ${longestGap.ms.toFixed(0)} ms without a response. ${failed} of ${sent} requests failed.`);
  console.log(`The BACKUP takes over ${MASTER_DOWN_MS.toFixed(0)} ms after the last VRRP advertisement (master_down).`);
  if (longestGap.ms <= MASTER_DOWN_MS + TOLERANCE_MS) return;
  console.log(
    'Note: the gap is longer than master_down. This can happen when the machine that runs the lab is busy. ' +
      `The load generator itself was delayed by up to ${latestBeginMs.toFixed(0)} ms.`,
  );
}

/** Waits until `lvsctl plan` finds no changes. After a boot, SSH is available before the agent is ready. */
async function waitForEmptyPlan(): Promise<void> {
  const deadline = Date.now() + RECOVERY_TIMEOUT_MS;
  while (Date.now() < deadline) {
    const { exitCode } = await execa(LVSCTL, ['plan', ...options], { stdio: 'ignore', reject: false, cwd: ROOT });
    if (exitCode === 0) return;
    await sleep(1000);
  }
}

async function maintainUnderLoad(lab: Lab): Promise<void> {
  const traffic = startRequests(lab, VIP_URL, { timeoutMs: REQUEST_TIMEOUT_MS, intervalMs: 50, freshSource: true });
  try {
    await traffic.until(({ succeeded }) => succeeded > 20, 20_000);
    await lvsctl(['maintain', 'web1', 'web2', '--run', 'systemctl restart nginx', ...options]);
  } finally {
    await traffic.stop();
  }
  const { failed, sent } = await traffic.report;
  console.log(`Failed requests during the maintenance: ${failed} of ${sent}`);
  check(failed === 0, 'no request failed');
}

export async function runPairDemo(labOptions: readonly string[]): Promise<void> {
  printHeading('Start five virtual machines: two directors and three realservers.');
  await lvsctl(['lab', 'up', '--name', LAB, ...labOptions]);
  const lab = await openLab(LAB);
  printHeading('Apply the topology. lvsctl shows the plan, then makes the changes.');
  await lvsctl(['apply', ...options, '--yes']);
  printHeading('Show the state of the cluster.');
  await lvsctl(['status', ...options]);
  printHeading(
    `Send ${REQUEST_COUNT} requests to the VIP. The scheduler is wrr: web1 has weight 1, web2 has weight 2.`,
  );
  await countRequests(lab);
  printHeading('Power off the MASTER (lb1) while the client sends a request every 10 ms.');
  await measureFailover(lab);
  printHeading('Show the state again. lb2 is now MASTER, and lb1 is unreachable.');
  await lvsctl(['status', ...options]);
  printHeading(`Send ${REQUEST_COUNT} more requests, now through lb2.`);
  await countRequests(lab);
  printHeading('Power lb1 on again. It recovers by itself, so there is nothing to apply.');
  console.log(`$ lvsctl lab fault power-on lb1 --name ${LAB}`);
  await powerOn(lab, 'lb1');
  await waitForEmptyPlan();
  await lvsctl(['plan', ...options]);
  printHeading('Restart nginx on each realserver in turn, while the client sends 20 requests a second.');
  await maintainUnderLoad(lab);
}

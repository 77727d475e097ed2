/** Steps that the lab test and the benchmark of the resync share. */
import { readFileSync } from 'node:fs';
import { run, tryRun } from '../../../vm-lab/exec.ts';
import { startLongLivedConnections } from '../../../vm-lab/traffic.ts';
import { eventually } from '../../wait.ts';

export const IDLE_CONNECTIONS = 300;
export const URLS = { dr: 'http://10.77.1.140/', nat: 'http://10.77.1.141/' };

/**
 * Opens connections that make one request and then stay idle.
 * @returns a function that makes a second request on each, and counts the lost ones for each URL
 */
export async function openIdleConnections(lab, urls = URLS, connections = IDLE_CONNECTIONS) {
  const plan = { connections, everyMs: 0, patienceMs: 30_000, freshSource: true };
  const loads = Object.entries(urls).map(([name, url]) => [name, startLongLivedConnections(lab, url, plan)]);
  for (const [, load] of loads)
    await load.until(({ held }) => held.length === connections && held.every(({ received }) => received > 0), 90_000);
  const countLost = async ([name, load]) => [name, (await load.stop()).cutConnections];
  return async () => Object.fromEntries(await Promise.all(loads.map(countLost)));
}

/** Returns the agent's state, or undefined if it does not answer. */
export async function readState(lab, director) {
  const request = [
    'curl',
    '-sf',
    '--max-time',
    '10',
    '--unix-socket',
    '/run/lvs-agent/control.sock',
    'http://a/v1/state',
  ];
  const { exitCode, stdout } = await tryRun(lab, director, request);
  return exitCode === 0 ? JSON.parse(stdout) : undefined;
}

/** Waits until the director has this role, could serve, and has copied its peer's table. */
export function waitUntilReady(lab, director, role = 'BACKUP', timeoutMs = 120_000) {
  const summarize = async () => {
    const { vrrp, resync, checks } = (await readState(lab, director)) ?? {};
    const isReady =
      vrrp?.instances.every(({ state, waitingFor }) => state === role && waitingFor === null) &&
      resync?.every(({ state }) => state === 'complete') &&
      checks.every(({ verdict }) => verdict === 'up');
    return { isReady, resync, roles: vrrp?.instances.map(({ state, cause }) => `${state}: ${cause}`) };
  };
  return eventually(summarize, ({ isReady }) => isReady === true, timeoutMs);
}

/** Gives both directors established entries for the DR service, through sync messages. */
export function fillTables(lab, first, count) {
  const program = readFileSync(`${import.meta.dirname}/../large-site/fill-table.py`, 'utf8');
  const args = ['10.77.2.23', 81, 'dr', '10.77.1.140', 80, '10.77.2.21', first, count].map(String);
  return run(lab, 'web3', ['python3', '-', ...args], program);
}

/** Counts the established entries that the kernel has bound to a realserver. */
export async function countActive(lab, director) {
  return Number(
    await run(lab, director, ['sh', '-c', `ipvsadm -Ln | awk '$1 == "->" { sum += $5 } END { print sum }'`]),
  );
}

/** Simulates clients that disappear without closing their connections, like a phone that loses its signal. */
import { run } from './exec.ts';
import type { Lab } from './open-running-lab.ts';
import { startLongLivedConnections } from './traffic.ts';

const CONNECTIONS = 6;

/**
 * Opens six keep-alive connections to each URL from an extra client address, and then deletes that address.
 * @param from - an unused address on the front network
 */
export async function leaveVanishedClients(lab: Lab, urls: readonly string[], from = '10.77.1.199'): Promise<void> {
  const changeAddress = (verb: string) => run(lab, 'client', ['ip', 'address', verb, `${from}/32`, 'dev', 'eth1']);
  await changeAddress('add');
  const plan = { from, connections: CONNECTIONS, everyMs: 0, patienceMs: 3_000 };
  const loads = urls.map((url) => startLongLivedConnections(lab, url, plan));
  try {
    for (const load of loads)
      await load.until(({ held }) => held.filter(({ server }) => server !== undefined).length === CONNECTIONS, 30_000);
  } finally {
    await changeAddress('delete');
    await Promise.allSettled(loads.map((load) => load.stop()));
  }
}

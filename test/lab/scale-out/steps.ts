/** Steps that the tests and the benchmark of announced VIPs share. */
import { startLongLivedConnections } from '../../../vm-lab/traffic.ts';
import { eventually } from '../../wait.ts';
import { sh } from '../cluster-commands.ts';

export const VIP = '10.77.9.100';
export const URL = `http://${VIP}/`;
export const DIRECTORS = ['lb1', 'lb2', 'lb3'];

/** Returns the directors to which the router sends the traffic of a VIP. */
export async function readNextHops(lab, vip = VIP) {
  const route = await sh(lab, 'client', `ip ${vip.includes(':') ? '-6' : '-4'} route show ${vip}`);
  return [...route.matchAll(/via \S+[.:]1(\d) /g)].map(([, number]) => `lb${number}`).sort();
}

export function waitForNextHops(lab, directors, vip = VIP) {
  return eventually(
    () => readNextHops(lab, vip),
    (found) => found.join() === directors.join(),
    90_000,
  );
}

/**
 * Opens idle connections and slow downloads.
 * @returns a function that uses each of them again, and counts those that broke
 */
export async function openConnections(lab, connections, downloads, url = URL) {
  const plan = { connections, downloads, everyMs: 0, bytesASecond: 50_000, patienceMs: 30_000, freshSource: true };
  const load = startLongLivedConnections(lab, url, plan);
  await load.until(
    ({ held }) => held.filter(({ received }) => received > 0).length === connections + downloads,
    60_000,
  );
  return async () => {
    const { cutConnections, cutDownloads } = await load.stop();
    return cutConnections + cutDownloads;
  };
}

/** Waits until the directors have the same number of open connections, which takes one delay of connection sync. */
export function waitForSync(lab, directors = DIRECTORS) {
  const count = (director) => sh(lab, director, 'grep -c ESTABLISHED /proc/net/ip_vs_conn || :').then(Number);
  return eventually(
    () => Promise.all(directors.map(count)),
    (counts) => Math.max(...counts) - Math.min(...counts) <= 2,
    30_000,
  );
}

export function withoutWeb1(topology) {
  return topology.replace(/^ +web1:.*\n/m, '');
}

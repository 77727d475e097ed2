/**
 * Clients on another network. A client on the VIP's own segment gets its answers directly, so it misses every fault in
 * the routes that real clients depend on.
 */
import { MACHINES } from '../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { sh } from './cluster-commands.ts';

const FAR_NETWORK = '198.51.100';
const DEFAULT_ROUTE = 'ip route replace default via 10.77.1.254';

let farClientCount = 0;

/** Gives the client the whole far network, and each machine a default route to the client that survives a reboot. */
export async function enableFarClients(lab: Lab, machines = MACHINES) {
  await sh(lab, 'client', `ip address replace ${FAR_NETWORK}.1/24 dev lo`);
  const script = `${DEFAULT_ROUTE} && echo '${DEFAULT_ROUTE}' >>/etc/lab/boot && sync`;
  await Promise.all(machines.map((machine) => sh(lab, machine, script)));
}

/** Each call uses a new source address, so that no request matches an old connection entry. */
export function startFarRequests(lab: Lab, url: string, plan: Parameters<typeof startRequests>[2] = {}) {
  farClientCount += 1;
  const from = `${FAR_NETWORK}.${(farClientCount % 250) + 1}`;
  return startRequests(lab, url, { from, ports: { first: 10_000, count: 50_000 }, ...plan });
}

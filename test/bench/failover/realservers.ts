/**
 * Replaces the lab's realserver machines with nginx processes in network namespaces. A response from a virtual machine
 * costs 2.5 ms of CPU time, so 500 requests per second would leave no CPU for the directors being measured.
 */

import { getAddress, getInterfaceName, getMacAddress, type Machine } from '../../../vm-lab/hosts-and-addresses.ts';
import { runInLab } from '../../../vm-lab/namespace.ts';
import { getMachineVeth } from '../../../vm-lab/network.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { GATEWAY, REALSERVERS, VIP } from './cluster.ts';
import type { Mode } from './plan.ts';

/** TUN mode keeps the virtual machines, because the local kernel may not support tunnels. */
export function usesNamespaceRealservers(mode: Mode): boolean {
  return mode !== 'tun';
}

/** The lab machines with the same names must be off. The namespaces remain until the lab stops. */
export async function startNamespaceRealservers(lab: Lab, mode: Mode): Promise<void> {
  for (const realserver of REALSERVERS)
    await runInLab(lab.namespace, ['sh'], { input: buildSetupScript(realserver, mode) });
}

function buildSetupScript(realserver: Machine, mode: Mode): string {
  // In NAT mode the realserver must have no direct route to clients, so that responses pass through the director.
  const network = mode === 'nat' ? 'back' : 'front';
  const name = getInterfaceName(network);
  const folder = `/run/${realserver}`;
  return `set -eu
ip netns add ${realserver}
ip -n ${realserver} link set lo up
ip -n fabric link set ${getMachineVeth(realserver, network)} netns ${realserver} name ${name} address ${getMacAddress(realserver, network)}
ip -n ${realserver} link set ${name} arp on up
ip -n ${realserver} address add ${getAddress(realserver, network)}/24 dev ${name}
${mode === 'nat' ? `ip -n ${realserver} route add default via ${GATEWAY}` : buildLoopbackVipScript(realserver)}
mkdir ${folder}
truncate -s 64M ${folder}/big
cat >${folder}/nginx.conf <<'END'
${renderNginxConfig(realserver, folder)}END
ip netns exec ${realserver} nginx -c ${folder}/nginx.conf -e ${folder}/error.log </dev/null >/dev/null 2>&1
`;
}

function buildLoopbackVipScript(realserver: Machine): string {
  return `ip netns exec ${realserver} sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore; echo 2 >/proc/sys/net/ipv4/conf/all/arp_announce'
ip -n ${realserver} address add ${VIP}/32 dev lo`;
}

/**
 * Responds like the lab's machines (vm-lab/image-files.ts), but with slower downloads that do not saturate the local
 * CPUs.
 */
function renderNginxConfig(realserver: Machine, folder: string): string {
  return `user root;
worker_processes 1;
pid ${folder}/pid;
events { worker_connections 4096; }
http {
  access_log off;
  client_body_temp_path ${folder}/body;
  proxy_temp_path ${folder}/proxy;
  fastcgi_temp_path ${folder}/fastcgi;
  uwsgi_temp_path ${folder}/uwsgi;
  scgi_temp_path ${folder}/scgi;
  server {
    listen 80 default_server backlog=4096;
    keepalive_timeout 1h;
    keepalive_requests 1000000;
    send_timeout 1h;
    default_type text/plain;
    location / { return 200 "${realserver}\\n"; }
    location = /slow { alias ${folder}/big; limit_rate 256k; }
  }
}
`;
}

/**
 * Realservers for the measurement: nginx in a network namespace each, plugged in where the lab's machine was. In a virtual machine an
 * answer takes 2.5 ms of processor time; at 500 a second nothing would be left for the directors, which are what is measured.
 */
import type { Lab } from '../../../vm-lab/lab.ts';
import { getAddress, getInterfaceName, getMacAddress, type Machine } from '../../../vm-lab/layout.ts';
import { runInLab } from '../../../vm-lab/namespace.ts';
import { getMachineVeth } from '../../../vm-lab/network.ts';
import { GATEWAY, REALSERVERS, VIP } from './cluster.ts';
import type { Mode } from './plan.ts';

/** In TUN the machines stay: not every kernel that a lab runs on has tunnels. */
export function usesNamespaceRealservers(mode: Mode): boolean {
  return mode !== 'tun';
}

/** The lab has no machines of these names running. They stay until the lab ends. */
export async function startNamespaceRealservers(lab: Lab, mode: Mode): Promise<void> {
  for (const realserver of REALSERVERS)
    await runInLab(lab.namespace, ['sh'], { input: buildSetupScript(realserver, mode) });
}

function buildSetupScript(realserver: Machine, mode: Mode): string {
  // In NAT it must not reach clients by itself: answers go back through the director.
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

/** Answers as the lab's machines do (vm-lab/image-files.ts); downloads last without filling this machine's processors. */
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

/**
 * Setup for the scheduler tests: many client addresses in one namespace, extra ports on the realservers, and a parser
 * for the IPVS table.
 */

import { getAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import type { Packet, Server } from '../reference-schedulers/scheduler.ts';
import { sh } from './cluster-commands.ts';

const WEBS = ['web1', 'web2', 'web3'] as const;
/** The clients' address range, routed through the client host on the front network. */
const CLIENTS = '10.99.0.0/16';

/** 200 addresses in eight networks of 25. The first eight addresses are all in different networks. */
export const CLIENT_ADDRESSES: readonly string[] = Array.from(
  { length: 200 },
  (_, index) => `10.99.${index % 8}.${1 + Math.floor(index / 8)}`,
);

/** Makes the whole range local on the client host, and adds a route to it on every machine. */
export async function addClients(lab: Lab): Promise<void> {
  await sh(lab, 'client', `ip route replace local ${CLIENTS} dev lo`);
  const machines: readonly Machine[] = ['lb1', 'lb2', ...WEBS];
  const nextHop = `via ${getAddress('client', 'front')} dev eth1`;
  await Promise.all(machines.map((machine) => sh(lab, machine, `ip route replace ${CLIENTS} ${nextHop}`)));
}

export async function removeClients(lab: Lab): Promise<void> {
  await sh(lab, 'client', `ip route del local ${CLIENTS} dev lo`);
}

const NGINX_PORTS_CONFIG = `server {
  listen 8001-8029;
  keepalive_timeout 1h;
  access_log off;
  default_type text/plain;
  location / { return 200 "$hostname\\n"; }
}`;

/** Answers each datagram with the host name, from the address that it was sent to. */
const UDP_ECHO_PROGRAM = `import select, socket, sys
sockets = []
for port in map(int, sys.argv[2:]):
    one = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    one.bind((sys.argv[1], port))
    sockets.append(one)
while True:
    for one in select.select(sockets, [], [])[0]:
        one.sendto(socket.gethostname().encode(), one.recvfrom(2048)[1])
`;

/** Returns a script that starts the UDP responder on these ports, replacing an earlier one. */
export function buildUdpEchoScript(address: string, ports: readonly number[]): string {
  return `cat >/root/echo.py <<'END'
${UDP_ECHO_PROGRAM}
END
systemctl stop lab-echo 2>/dev/null || :
systemd-run --quiet --collect --unit=lab-echo python3 /root/echo.py ${address} ${ports.join(' ')}`;
}

/** @param udpPorts - ports to open on the VIP, which must already be configured on the realservers */
export async function openPorts(lab: Lab, vip: string, udpPorts: readonly number[]): Promise<void> {
  const script = `cat >/etc/nginx/conf.d/ports.conf <<'END'
${NGINX_PORTS_CONFIG}
END
systemctl reload nginx
${buildUdpEchoScript(vip, udpPorts)}`;
  await Promise.all(WEBS.map((machine) => sh(lab, machine, script)));
}

export async function closePorts(lab: Lab): Promise<void> {
  const script =
    'systemctl stop lab-echo || :; rm -f /etc/nginx/conf.d/ports.conf /root/echo.py; systemctl reload nginx';
  await Promise.all(WEBS.map((machine) => sh(lab, machine, script)));
}

/** Maps a service (`TCP 10.77.1.100:80`, `FWM 1`) to its servers, in the kernel's order. */
export type IpvsTable = ReadonlyMap<string, readonly Server[]>;

/** Parses the output of `ipvsadm -Ln --nosort`. */
export function parseIpvsTable(text: string): IpvsTable {
  const table = new Map<string, Server[]>();
  let servers: Server[] = [];
  for (const line of text.split('\n')) {
    const [, protocol, listener] = /^(TCP|UDP|FWM) +(\S+)/.exec(line) ?? [];
    if (protocol !== undefined) {
      servers = [];
      table.set(`${protocol} ${listener}`, servers);
    }
    const [, address, port, weight, active, inactive] =
      /^ *-> ([\d.]+):(\d+) +\w+ +(\d+) +(\d+) +(\d+)/.exec(line) ?? [];
    if (address === undefined) continue;
    servers.push({
      name: `web${Number(address.split('.')[3]) - 20}`,
      address,
      port: Number(port),
      weight: Number(weight),
      active: Number(active),
      inactive: Number(inactive),
      isOverloaded: false,
    });
  }
  return table;
}

export function toPacket({ from, fromPort, to }: { from: string; fromPort: number; to: string }): Packet {
  return { source: from, sourcePort: fromPort, destination: to };
}

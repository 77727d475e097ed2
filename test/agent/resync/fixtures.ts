/** A topology with each kind of service, and lines of the kernel's connection table for it. */
import { toKernelAddress } from '../../../src/model/ipvs-connection.ts';
import { storedConfig } from '../stored-config-fixture.ts';

export const TOPOLOGY = `
cluster: test
directors:
  lb1: { dip: { eth1: [10.77.1.11, "fd77:1::11"] } }
  lb2: { dip: { eth1: [10.77.1.12, "fd77:1::12"] } }
realservers:
  web1: { rip: [10.77.1.21, "fd77:1::21"] }
  web2: { rip: 10.77.1.22 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100, 10.77.1.101], prefer: [lb1, lb2] }
  six: { vrid: 52, vips: ["fd77:1::100"], prefer: [lb2, lb1] }
services:
  web: { listen: 10.77.1.100:80, mode: dr, persistence: 5m, sorry: local, checks: [{ tcp: 80 }] }
  dns: { listen: 10.77.1.100:53/udp, mode: tun, checks: [{ tcp: 80 }] }
  range: { listen: 10.77.1.101:5000-5099, fwmark: 7, mode: dr, persistence: 1m, checks: [{ tcp: 80 }] }
  web6: { listen: "[fd77:1::100]:80", fwmark: 65544, mode: dr, realservers: [web1], persistence: 1m, checks: [{ tcp: 80 }] }
`;
export const TIMEOUTS = { tcpMs: 900_000, udpMs: 300_000 };
export const { config } = storedConfig(TOPOLOGY);

const toKernel = ([address, port]) => `${toKernelAddress(address)} ${port.toString(16).toUpperCase().padStart(4, '0')}`;

export function tableLine({
  protocol = 'TCP',
  client = ['10.9.0.1', 40_000],
  virtual = ['10.77.1.100', 80],
  destination = ['10.77.1.21', 80],
  state = 'ESTABLISHED',
  origin = '',
  expires = 600,
} = {}) {
  const endpoints = [client, virtual, destination].map(toKernel).join(' ');
  return `${protocol.padEnd(3)} ${endpoints} ${state.padEnd(11)} ${origin} ${String(expires).padStart(7)}`;
}

export function idleLines(count, more = {}) {
  return Array.from({ length: count }, (_, index) => tableLine({ client: ['10.9.0.1', 1_000 + index], ...more }));
}

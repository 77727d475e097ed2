/** A site of DR services, each with the same 16 unmanaged realservers. The machine web3 has all their addresses. */
import { readFileSync } from 'node:fs';
import { run, runScript } from '../../../vm-lab/exec.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';

export const LARGE_DIRECTORS = { directorMemoryMib: 2048 };
export const VIP = '10.77.1.100';
export const FIRST_PORT = 1001;
export const RIPS = Array.from({ length: 16 }, (_, index) => `10.77.1.${31 + index}`);

/** @param scheduler - that of the first service, which is the line that the tests change */
export function renderLargeTopology(services: number, scheduler = 'wrr'): string {
  const lines = Array.from(
    { length: services },
    (_, index) =>
      `  s${index + 1}: { listen: "${VIP}:${FIRST_PORT + index}", mode: dr, scheduler: ${index === 0 ? scheduler : 'wrr'}, checks: [{ tcp: 80 }] }`,
  );
  return `cluster: shop
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
realservers:
${RIPS.map((rip, index) => `  r${index + 1}: { rip: ${rip}, managed: false }`).join('\n')}
vrrp: { public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2] } }
services:
${lines.join('\n')}
`;
}

export async function startRealservers(lab: Lab, services: number): Promise<void> {
  await run(lab, 'web3', ['tee', '/run/many-ports.py'], readFileSync(`${import.meta.dirname}/many-ports.py`, 'utf8'));
  const lastPort = FIRST_PORT + services - 1;
  await runScript(
    lab,
    'web3',
    `sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
ip address add ${VIP}/32 dev lo
for rip in ${RIPS.join(' ')}; do ip address add $rip/24 dev eth1; done
systemd-run -q -p LimitNOFILE=20000 python3 /run/many-ports.py ${FIRST_PORT} ${lastPort}
timeout 60 sh -c 'until ss -Hltn sport = :${lastPort} | grep -q .; do sleep 0.2; done'`,
  );
}

/** Reboots one of three machines under load. A reboot needs systemd, so these realservers are no namespaces. */
import { runScript } from '../../../vm-lab/exec.ts';
import { reboot } from '../../../vm-lab/faults.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { startLongLivedConnections, startRequests } from '../../../vm-lab/traffic.ts';
import type { Balancer } from './balancers.ts';
import type { Pool } from './pools.ts';

export const MACHINES = ['web1', 'web2', 'web3'] as const;
const POOL: Pool = {
  vip: '10.77.1.100',
  victim: { name: 'web3', address: '10.77.1.23' },
  fault: 'rebooted',
  phase: 0,
};
const URL = `http://${POOL.vip}/`;

/** What the owner of a realserver sets up for a balancer that does not log in. */
const ADD_VIP = `cat >/etc/systemd/system/vip.service <<END
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
ExecStart=ip address replace ${POOL.vip}/32 dev lo
[Install]
WantedBy=multi-user.target
END
systemctl enable --quiet --now vip`;

export async function measureReboot(lab: Lab, balancer: Balancer, plan: object) {
  if (!balancer.name.startsWith('lvsctl')) await Promise.all(MACHINES.map((own) => runScript(lab, own, ADD_VIP)));
  await balancer.start(lab, [POOL]);
  const warmUp = startRequests(lab, URL, plan);
  await warmUp.until(({ servers }) => Object.keys(servers).length === 3, 200_000).finally(warmUp.stop);
  // The downloads start alone, so that each realserver gets two. They take 30 seconds.
  const downloads = startLongLivedConnections(lab, URL, { connections: 0, downloads: 6, freshSource: true });
  await downloads.until(({ held }) => held.filter(({ server }) => server).length === 6, 30_000);
  const load = startRequests(lab, URL, plan);
  const countServed = (report) => report.servers[POOL.victim.name]?.count ?? 0;
  try {
    await load.until((report) => countServed(report) > 0, 30_000);
    await reboot(lab, POOL.victim.name);
    const before = countServed(load.latest());
    await load.until((report) => countServed(report) > before + 20, 200_000);
  } finally {
    await Promise.all([load.stop(), downloads.stop()]);
  }
  await balancer.stop(lab, [POOL]);
  const own = (await downloads.report).held.filter(({ server }) => server === POOL.victim.name);
  const { failures, delays } = load;
  return {
    balancer: balancer.name,
    fault: POOL.fault,
    failed: failures.length,
    delayed: delays.length,
    longestMs: Math.max(0, ...[...failures, ...delays].map(({ startedMs, endedMs }) => endedMs - startedMs)),
    downloads: { running: own.length, cut: own.filter(({ cut }) => cut !== undefined).length },
  };
}

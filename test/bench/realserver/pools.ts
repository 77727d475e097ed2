/**
 * The pools of the realserver benchmark, and their faults. Each pool has its own VIP, two healthy realservers that all
 * pools share, and one victim. A realserver is nginx in a network namespace.
 */
import { getAddress } from '../../../vm-lab/hosts-and-addresses.ts';
import { runInLab } from '../../../vm-lab/namespace.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';

export const CHECK_PATH = '/index.html';
export const DIP = getAddress('lb1', 'front');

export interface Realserver {
  readonly name: string;
  readonly address: string;
}

const startNginx = (name: string) =>
  `ip netns exec ${name} nginx -c /run/${name}/nginx.conf -e /run/${name}/error.log </dev/null >/dev/null 2>&1`;
const signal = (kind: string) => (name: string) => `kill -${kind} $(cat /run/${name}/pid)`;
const setPort = (state: string) => (name: string) => `ip -n fabric link set ${name}.p ${state}`;

export const FAULTS = {
  killed: { start: signal('KILL'), end: startNginx },
  restarted: {
    start: (name: string) => `${signal('QUIT')(name)}\n(sleep 1; ${startNginx(name)}) </dev/null >/dev/null 2>&1 &`,
    end: () => ':',
  },
  frozen: { start: signal('STOP'), end: signal('CONT') },
  silent: { start: setPort('nomaster'), end: setPort('master front') },
};
export type Fault = keyof typeof FAULTS | 'rebooted';

export interface Pool {
  readonly vip: string;
  readonly victim: Realserver;
  readonly fault: Fault;
  /** When the fault starts, as a share of the check interval after a probe. */
  readonly phase: number;
}

export const HEALTHY: readonly Realserver[] = [1, 2].map((n) => ({ name: `web${n}`, address: `10.77.1.2${n}` }));

export function listPools(phases: number): Pool[] {
  return (Object.keys(FAULTS) as Fault[]).flatMap((fault, kind) =>
    Array.from({ length: phases }, (_, step) => {
      const index = kind * phases + step;
      const victim = { name: `victim${index}`, address: `10.77.1.${40 + index}` };
      return { vip: `10.77.1.${100 + index}`, victim, fault, phase: (step + 0.5) / phases };
    }),
  );
}

export const runShell = (lab: Lab, script: string) => runInLab(lab.namespace, ['sh'], { input: `set -eu\n${script}` });

export async function startRealservers(lab: Lab, pools: readonly Pool[]): Promise<void> {
  const vips = pools.map(({ vip }) => vip);
  for (const own of HEALTHY) await runShell(lab, buildSetupScript(own, vips));
  for (const { victim, vip } of pools) await runShell(lab, buildSetupScript(victim, [vip]));
}

function buildSetupScript({ name, address }: Realserver, vips: readonly string[]): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  return `ip netns add ${name}
ip -n fabric link add ${name}.p type veth peer name eth1 netns ${name}
ip -n fabric link set ${name}.p master front up
ip netns exec ${name} sh -e <<END
ethtool -K eth1 tx off gso off tso off gro off >/dev/null
echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore
echo 2 >/proc/sys/net/ipv4/conf/all/arp_announce
ip link set lo up
ip link set eth1 up
ip address add ${address}/24 dev eth1
${vips.map((vip) => `ip address add ${vip}/32 dev lo`).join('\n')}
END
mkdir /run/${name}
truncate -s 200M /run/${name}/big
cat >/run/${name}/nginx.conf <<'END'
user root;
master_process off;
pid /run/${name}/pid;
events { worker_connections 4096; }
http {
  access_log off;
  log_format time $msec;
  ${temporary.map((kind) => `${kind}_temp_path /run/${name}/${kind};`).join(' ')}
  server {
    listen 80 backlog=4096;
    location / { return 200 "${name}\\n"; }
    location = /big { root /run/${name}; }
    location = ${CHECK_PATH} { access_log /run/${name}/probes time; return 200; }
  }
}
END
${startNginx(name)}
`;
}

/** Returns when each victim last answered a probe, in epoch ms, or 0 if it never has. */
export async function readProbeTimes(lab: Lab, pools: readonly Pool[]): Promise<number[]> {
  const script = pools.map(({ victim }) => `echo "0$(tail -n 1 /run/${victim.name}/probes)"`).join('\n');
  return (await runShell(lab, script))
    .trim()
    .split('\n')
    .map((line) => 1000 * Number(line));
}

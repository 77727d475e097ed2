/** Counts the sessions that a planned failover and a power loss cost in four layouts, with lvs-agent and with keepalived. */
import { setTimeout as sleep } from 'node:timers/promises';
import { renderConntrackdConfig } from '../../../src/agent/sessions/conntrackd-config.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../../src/controller/host/operations/agent-removal.ts';
import {
  driveLvsctl,
  findMaster,
  LAYOUTS,
  measureLayout,
  sh,
  startClients,
  startServers,
  VIP,
  WEBS,
} from '../../lab/sessions/layouts.ts';
import { alignColumns } from '../failover/table.ts';
import { withFreshLab } from '../fresh-lab.ts';
import { reportPromise } from '../goal.ts';
import { parseOptionsOrExit } from '../options.ts';
import { buildThisTree } from '../subject.ts';

const NAMES = Object.keys(LAYOUTS);
const DEFAULTS = { layouts: NAMES.length, own: 1, peer: 1 };
const USAGE = `Usage: npm run bench -- sessions [options]
  --layouts  how many of the layouts to measure (default ${DEFAULTS.layouts})
  --own      0 leaves out lvs-agent
  --peer     0 leaves out keepalived`;
const PAIR = ['lb1', 'lb2'];
/** keepalived's checks need a few seconds to see that a realserver has stopped or returned. */
const CHECK_MS = 8_000;

/** What keepalived's users add by hand. conntrackd gets the settings that the agent gives it. */
const ADDITIONS = {
  'source NAT': () =>
    `iptables-legacy -t nat -A POSTROUTING -p tcp -m conntrack --ctorigdst ${VIP} -j SNAT --to-source ${VIP}`,
  gateway(own) {
    const [address, peer] = own === 'lb1' ? ['10.77.2.11', '10.77.2.12'] : ['10.77.2.12', '10.77.2.11'];
    return `iptables-legacy -t nat -A POSTROUTING -s 10.77.2.0/24 ! -d 224.0.0.0/4 -o eth1 -j SNAT --to-source ${VIP}
cat >/run/peer.conf <<END
${renderConntrackdConfig({ device: 'eth2', address, peers: [peer] }, [address, peer], '/run/peer')}END
conntrackd -d -C /run/peer.conf`;
  },
};

/** lvsctl prepares the hosts, with the same sysctls, and exports the configuration. A planned failover stops the MASTER. */
function driveKeepalived(lab, name) {
  const own = driveLvsctl(lab);
  return {
    async install(topology) {
      await own.install(topology.replace('sync: { transport: unicast }', ''));
      // The export exits with 2, because it leaves out source NAT and conntrackd.
      await own.try('export', 'keepalived', '--out', lab.paths.folder);
      for (const host of PAIR) await sh(lab, host, 'systemctl -q disable --now lvs-agent lvs-vrrp');
      for (const host of PAIR) {
        const config = await sh(lab, 'client', `cat ${lab.paths.folder}/${host}.conf`);
        const script = `cat >/etc/keepalived/keepalived.conf
remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; remove
ipvsadm -C; ipvsadm --stop-daemon master; ipvsadm --stop-daemon backup
set -e
${ADDITIONS[name]?.(host) ?? ''}
systemctl start keepalived`;
        await sh(lab, host, script, config);
      }
      await findMaster(lab);
      await sleep(CHECK_MS);
    },
    async maintain() {
      for (const host of WEBS)
        for (const verb of ['stop', 'start'])
          await Promise.all([sh(lab, host, `systemctl ${verb} app`), sleep(CHECK_MS)]);
    },
    async handOver(from, to) {
      await sh(lab, from, 'systemctl stop keepalived');
      await findMaster(lab, [to]);
      await sh(lab, from, 'systemctl start keepalived');
    },
    waitUntilReady() {},
  };
}

function measure(name, drive) {
  return withFreshLab([...PAIR, ...WEBS], async (lab) => {
    await startServers(lab);
    await LAYOUTS[name].prepare?.(lab);
    const [cluster, clients] = [drive(lab, name), startClients(lab)];
    try {
      await cluster.install(LAYOUTS[name].topology);
      return await measureLayout(name, lab, cluster, clients);
    } finally {
      clients.stop();
    }
  });
}

export async function benchSessions(args) {
  const { numbers } = parseOptionsOrExit(args, DEFAULTS, USAGE);
  await buildThisTree();
  const programs = [
    ...(numbers.own ? [['lvs-agent', driveLvsctl]] : []),
    ...(numbers.peer ? [['keepalived', driveKeepalived]] : []),
  ];
  const format = (counts) =>
    Object.entries(counts)
      .map(([what, count]) => `${count} ${what}`)
      .join(', ');
  const rows = [['layout', 'program', 'planned failover', 'power loss']];
  let ownLosses = 0;
  for (const name of NAMES.toReversed().slice(0, numbers.layouts))
    for (const [program, drive] of programs) {
      const results = Object.values(await measure(name, drive));
      if (drive === driveLvsctl) ownLosses += results.flatMap(Object.values).reduce((sum, count) => sum + count);
      rows.push([name, program, ...results.map(format)]);
      console.error(rows.at(-1).join(' | '));
    }
  console.log(alignColumns(rows));
  if (numbers.own) reportPromise('lvs-agent moves no persistent client, and loses no connection', ownLosses === 0);
}

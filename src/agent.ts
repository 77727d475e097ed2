/**
 * Entry point of the supervisor, the agent process that manages IPVS and the health checks on a director: `node
 * agent.mjs [--config FILE] [--socket PATH] [--vrrp-socket PATH] [--handover FILE]`. The supervisor exits on SIGTERM or
 * SIGINT, but IPVS keeps forwarding traffic. `node agent.mjs ctl …` sends a command to a running agent.
 * `node agent.mjs --start-test` only loads the program and its addon.
 */

import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runCtl } from './agent/api/ctl-command.ts';
import { openAnnouncementNetwork } from './agent/kernel/announcement-network.ts';
import { createArpSurvey } from './agent/kernel/arp-survey.ts';
import { openClientTraffic } from './agent/kernel/client-traffic.ts';
import { listSystemConnections, listSystemTablePages } from './agent/kernel/connection-table.ts';
import { openConntrack } from './agent/kernel/conntrack.ts';
import { systemClosedConnections } from './agent/kernel/expire-closed-connections.ts';
import { systemHost } from './agent/kernel/host-access.ts';
import { createLoadReader } from './agent/kernel/load-counters.ts';
import { openSystemSyncLoader } from './agent/kernel/local-sync-daemon.ts';
import { createMacResolver, createNeighbourCheck } from './agent/kernel/neighbours.ts';
import { openIpvs } from './agent/kernel/netlink-ipvs.ts';
import { createMarkRuleWatcher } from './agent/kernel/nftables-events.ts';
import { systemDatagrams } from './agent/kernel/peer-udp-sockets.ts';
import { openProbeSockets } from './agent/kernel/probe-sockets.ts';
import { loadRawio } from './agent/kernel/rawio.ts';
import { openSyncNetwork } from './agent/kernel/sync-listener.ts';
import { systemSysctls } from './agent/kernel/sysctls.ts';
import { openFirewall } from './agent/kernel/system-firewall.ts';
import { openServiceManager } from './agent/kernel/systemd-notify.ts';
import { createTcpConnector } from './agent/kernel/tcp-connector.ts';
import { runAgent } from './agent/main.ts';
import { collectWithoutHelpers, releaseStartUpMemory } from './agent/runtime/v8-tuning.ts';
import { MANAGED_SYSCTL_FILE } from './model/sysctl-conf.ts';

const CONTROL_SOCKET = '/run/lvs-agent/control.sock';

const [subcommand, ...rest] = process.argv.slice(2);
if (subcommand === 'ctl') process.exitCode = await runCtl(CONTROL_SOCKET, rest);
else if (subcommand === '--start-test') loadRawio();
else await serve();

async function serve(): Promise<void> {
  const { values } = parseArgs({
    options: {
      config: { type: 'string', default: '/var/lib/lvs-agent/config.json' },
      socket: { type: 'string', default: CONTROL_SOCKET },
      'vrrp-socket': { type: 'string', default: '/run/lvs-agent/vrrp.sock' },
      handover: { type: 'string', default: '/run/lvs-agent/handover' },
    },
  });
  // An uncaught exception is a bug. Exit, so that systemd starts a new process. The new process continues from the
  // state that it finds in the kernel.
  process.on('uncaughtException', (error) => {
    process.stdout.write(
      `<3>the agent is exiting after an unexpected error: ${JSON.stringify(error.stack ?? error.message)}\n`,
    );
    process.exit(1);
  });
  // V8 lets the heap grow to four times its live size between collections, which is too much with a large table.
  setFlagsFromString('--heap-growing-percent=20');
  collectWithoutHelpers();
  const rawio = loadRawio();
  const stop = await runAgent(
    {
      config: values.config,
      socket: values.socket,
      vrrpSocket: values['vrrp-socket'],
      handover: values.handover,
      sysctlFile: MANAGED_SYSCTL_FILE,
    },
    {
      host: systemHost,
      ipvs: openIpvs(rawio),
      firewall: openFirewall(),
      watchMarkRules: createMarkRuleWatcher(rawio),
      manager: openServiceManager(rawio, process.env),
      datagrams: systemDatagrams,
      peerSockets: openProbeSockets(rawio),
      streams: createTcpConnector(rawio),
      resolveMacs: createMacResolver(rawio),
      surveyArp: createArpSurvey(rawio),
      sysctls: systemSysctls,
      closed: systemClosedConnections,
      listConnections: listSystemConnections,
      connectionTable: { listPages: listSystemTablePages, openLoader: openSystemSyncLoader },
      conntrack: openConntrack(rawio),
      syncNetwork: openSyncNetwork(rawio),
      clientTraffic: openClientTraffic(rawio),
      readLoadCounters: createLoadReader(rawio),
      hasNeighbours: createNeighbourCheck(rawio),
      announcementNetwork: openAnnouncementNetwork(rawio),
    },
    (line) => process.stdout.write(line),
  );
  releaseStartUpMemory(rawio);
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    process.once(signal, () => void stop().finally(() => process.exit(0)));
}

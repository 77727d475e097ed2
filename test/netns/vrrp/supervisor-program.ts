/**
 * A supervisor with real sockets and an IPVS table in memory. It takes the options of agent.mjs. The host's kernel may
 * have no IPVS, and a director that cannot program its table never preempts.
 */

import { parseArgs } from 'node:util';
import { openAnnouncementNetwork } from '../../../src/agent/kernel/announcement-network.ts';
import { createArpSurvey } from '../../../src/agent/kernel/arp-survey.ts';
import { openClientTraffic } from '../../../src/agent/kernel/client-traffic.ts';
import { createLoadReader } from '../../../src/agent/kernel/load-counters.ts';
import { createMacResolver, createNeighbourCheck } from '../../../src/agent/kernel/neighbours.ts';
import { systemDatagrams } from '../../../src/agent/kernel/peer-udp-sockets.ts';
import { openProbeSockets } from '../../../src/agent/kernel/probe-sockets.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { createTcpConnector } from '../../../src/agent/kernel/tcp-connector.ts';
import { runAgent } from '../../../src/agent/main.ts';
import { FakeHost } from '../../agent/fake-host.ts';
import { FakeClosedConnections } from '../../agent/kernel/fakes/fake-closed-connections.ts';
import { FakeConnectionTable } from '../../agent/kernel/fakes/fake-connection-table.ts';
import { FakeConntrack, SILENT_SYNC_NETWORK } from '../../agent/kernel/fakes/fake-conntrack.ts';
import { FakeFirewall } from '../../agent/kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from '../../agent/kernel/fakes/fake-ipvs.ts';
import { FakeServiceManager } from '../../agent/kernel/fakes/fake-service-manager.ts';
import { FakeSysctls } from '../../agent/kernel/fakes/fake-sysctls.ts';

const path = { type: 'string' } as const;
const { values } = parseArgs({ options: { config: path, socket: path, 'vrrp-socket': path, handover: path } });
const rawio = loadRawio();
await runAgent(
  {
    config: values.config,
    socket: values.socket,
    vrrpSocket: values['vrrp-socket'],
    handover: values.handover,
    sysctlFile: `${values.config}.sysctl`,
  },
  {
    host: new FakeHost(),
    ipvs: new FakeIpvs(),
    firewall: new FakeFirewall(),
    watchMarkRules: () => () => {},
    manager: new FakeServiceManager(),
    sysctls: new FakeSysctls(),
    closed: new FakeClosedConnections(),
    listConnections: async () => null,
    connectionTable: new FakeConnectionTable(),
    conntrack: new FakeConntrack(),
    syncNetwork: SILENT_SYNC_NETWORK,
    clientTraffic: openClientTraffic(rawio),
    readLoadCounters: createLoadReader(rawio),
    hasNeighbours: createNeighbourCheck(rawio),
    announcementNetwork: openAnnouncementNetwork(rawio),
    surveyArp: createArpSurvey(rawio),
    resolveMacs: createMacResolver(rawio),
    datagrams: systemDatagrams,
    peerSockets: openProbeSockets(rawio),
    streams: createTcpConnector(rawio),
  },
  (line) => process.stdout.write(line),
);

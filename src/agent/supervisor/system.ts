/** Everything through which the supervisor reaches the outside. main.ts passes the real system, and a test its own. */

import type { ConnectionReport } from '../../model/status/connection-report.ts';
import type { ProcessUsage } from '../../model/status/metrics.ts';
import type { Bird } from '../bgp/session-monitor.ts';
import type { ProbeSpec } from '../checks/health/probes-from-config.ts';
import type { AskRealserver } from '../checks/probes/drain-question.ts';
import type { Probe } from '../checks/probes/probe-factory.ts';
import type { TrackedProcessesOptions } from '../failover/tracked-processes.ts';
import type { VrrpClientOptions } from '../failover/vrrp-client.ts';
import type { AnnouncementNetwork } from '../kernel/announcement-network.ts';
import type { SurveyArp } from '../kernel/arp-survey.ts';
import type { ClientTraffic } from '../kernel/client-traffic.ts';
import type { ListConnections } from '../kernel/connection-table.ts';
import type { Conntrack } from '../kernel/conntrack.ts';
import type { ClosedConnections } from '../kernel/expire-closed-connections.ts';
import type { Firewall } from '../kernel/firewall.ts';
import type { HostAccess } from '../kernel/host-access.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { ReadLoadCounters } from '../kernel/load-counters.ts';
import type { findLocalInterfaces } from '../kernel/local-addresses.ts';
import type { HasNeighbours, ResolveMacs } from '../kernel/neighbours.ts';
import type { Datagrams } from '../kernel/peer-udp-sockets.ts';
import type { SyncNetwork } from '../kernel/sync-listener.ts';
import type { Sysctls } from '../kernel/sysctls.ts';
import type { AlerterOptions } from '../notify/alerts/alerter.ts';
import type { ConnectionTableAccess } from '../resync/copy-table.ts';
import type { ResyncTransport } from '../resync/tls-transport.ts';
import type { RunningRelease } from '../runtime/running-release.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { RunProgram, RunScript } from '../runtime/script-runner.ts';

export interface SupervisorKernel {
  readonly host: HostAccess;
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  readonly resolveMacs: ResolveMacs;
  readonly surveyArp: SurveyArp;
  readonly sysctls: Sysctls;
  readonly closed: ClosedConnections;
  readonly listConnections: ListConnections;
  readonly connectionTable: ConnectionTableAccess;
  readonly conntrack: Conntrack;
  readonly syncNetwork: SyncNetwork;
  readonly hasNeighbours: HasNeighbours;
  readonly readLoadCounters: ReadLoadCounters;
  readonly clientTraffic: ClientTraffic;
  readonly announcementNetwork: AnnouncementNetwork;
  readonly datagrams: Datagrams;
}

export interface SupervisorSystem
  extends Runtime,
    SupervisorKernel,
    Pick<AlerterOptions, 'createChannels'>,
    Pick<TrackedProcessesOptions, 'processTable'>,
    Pick<VrrpClientOptions, 'connectVrrp'> {
  readonly bird: Bird;
  readonly resyncTransport: ResyncTransport;
  readonly createProbe: (spec: ProbeSpec) => Probe;
  readonly askRealserver: AskRealserver;
  readonly runProgram: RunProgram;
  readonly runScript: RunScript;
  readonly findLocalInterfaces: typeof findLocalInterfaces;
  readonly reportConnections: () => Promise<ConnectionReport>;
  readonly readProcessUsage: () => ProcessUsage;
  readonly release: RunningRelease;
  /** The path of config.json, which is in `stateFolder`. */
  readonly configPath: string;
  /** The folder of the state that survives a reboot. */
  readonly stateFolder: string;
  /** The folder of the state that a reboot removes. */
  readonly runtimeFolder: string;
  /** The file in which `lvsctl apply` saves the sysctls of this director. */
  readonly sysctlFile: string;
  /** A file that exists when systemd stops the agent permanently, but not during a restart. */
  readonly handoverMark: string;
}

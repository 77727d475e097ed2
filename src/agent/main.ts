/** Starts the supervisor and its API on the real system, and reports readiness and liveness to systemd. */

import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { formatMetrics } from '../model/status/metrics.ts';
import { readProcessUsage } from './api/cpu-and-memory-usage.ts';
import { MetricsExporter } from './api/metrics-exporter.ts';
import { startControlServer } from './api/server.ts';
import { createProbeFactory } from './checks/probes/probe-factory.ts';
import type { AnnouncementNetwork } from './kernel/announcement-network.ts';
import { systemClock } from './kernel/clock.ts';
import type { ListConnections } from './kernel/connection-table.ts';
import type { ClosedConnections } from './kernel/expire-closed-connections.ts';
import type { Firewall } from './kernel/firewall.ts';
import type { Ipvs } from './kernel/ipvs.ts';
import type { HasNeighbours, ResolveMacs } from './kernel/neighbours.ts';
import type { WatchMarkRules } from './kernel/nftables-events.ts';
import type { Datagrams } from './kernel/peer-udp-sockets.ts';
import type { ProbeSockets } from './kernel/probe-sockets.ts';
import type { Sysctls } from './kernel/sysctls.ts';
import type { ServiceManager } from './kernel/systemd-notify.ts';
import type { TcpConnector } from './kernel/tcp-connector.ts';
import type { ConnectionTableAccess } from './resync/copy-table.ts';
import { EventFile } from './runtime/event-file.ts';
import { Journal } from './runtime/journal.ts';
import { readRunningRelease } from './runtime/running-release.ts';
import { createProgramRunner, createScriptRunner } from './runtime/script-runner.ts';
import { Supervisor } from './supervisor.ts';

export interface AgentPaths {
  /** Path of config.json. The other state files are in the same folder. */
  readonly config: string;
  readonly socket: string;
  readonly vrrpSocket: string;
  readonly handover: string;
  readonly sysctlFile: string;
}

export interface AgentSystem {
  readonly ipvs: Ipvs;
  readonly firewall: Firewall;
  readonly watchMarkRules: WatchMarkRules;
  readonly resolveMacs: ResolveMacs;
  readonly sysctls: Sysctls;
  readonly closed: ClosedConnections;
  readonly listConnections: ListConnections;
  readonly connectionTable: ConnectionTableAccess;
  readonly hasNeighbours: HasNeighbours;
  readonly announcementNetwork: AnnouncementNetwork;
  readonly manager: ServiceManager;
  readonly datagrams: Datagrams;
  readonly peerSockets: ProbeSockets;
  readonly streams: TcpConnector;
}

/**
 * Starts the agent's supervisor and its API.
 * @returns a function that stops the agent. The IPVS table stays in place unless `on_stop: flush` is set.
 */
export async function runAgent(
  paths: AgentPaths,
  system: AgentSystem,
  write: (line: string) => void,
): Promise<() => Promise<void>> {
  const { ipvs, firewall, resolveMacs, sysctls, closed, manager, datagrams, peerSockets, streams } = system;
  const clock = systemClock;
  const events = new EventFile(join(dirname(paths.config), 'events.jsonl'), (message) => write(`<3>${message}\n`));
  const journal = new Journal(write, () => clock.wall(), events);
  const runProgram = createProgramRunner(findHelperPath());
  const supervisor = new Supervisor({
    clock,
    random: Math.random,
    ipvs,
    firewall,
    resolveMacs,
    datagrams,
    sysctls,
    sysctlFile: paths.sysctlFile,
    closed,
    listConnections: system.listConnections,
    connectionTable: system.connectionTable,
    hasNeighbours: system.hasNeighbours,
    announcementNetwork: system.announcementNetwork,
    journal,
    createProbe: createProbeFactory({ sockets: peerSockets, streams, runScript: runProgram }),
    runScript: createScriptRunner(findHelperPath()),
    runProgram,
    configPath: paths.config,
    stateFolder: dirname(paths.config),
    runtimeFolder: dirname(paths.socket),
    vrrpSocket: paths.vrrpSocket,
    handoverMark: paths.handover,
    release: readRunningRelease(import.meta.dirname),
  });
  await supervisor.start();
  const stopWatchingMarks = system.watchMarkRules(() => supervisor.checkMarks());
  const control = await startControlServer(paths.socket, { supervisor, journal, wall: () => clock.wall() });
  const renderMetrics = (): string => formatMetrics(supervisor.state(), readProcessUsage());
  const metrics = new MetricsExporter({ journal, stored: () => supervisor.stored, text: renderMetrics });
  void metrics.refresh();
  manager.ready();
  const stopWatchdog = feedWatchdog(manager);
  return async () => {
    manager.stopping();
    stopWatchdog();
    stopWatchingMarks();
    await control.close();
    await metrics.stop();
    await supervisor.stop();
    await events.close();
    ipvs.close();
  };
}

/** Sends systemd's watchdog notifications from the main event loop, so that systemd notices if the loop hangs. */
function feedWatchdog(manager: ServiceManager): () => void {
  if (manager.watchdogIntervalMs === null) return () => {};
  const timer = setInterval(() => manager.watchdog(), manager.watchdogIntervalMs);
  return () => clearInterval(timer);
}

/**
 * Finds the lvs-run program. It is next to the bundle in a release, and in dist/native/<arch>/ in a source checkout.
 */
function findHelperPath(): string {
  const here = import.meta.dirname;
  const candidates = [
    resolve(here, 'lvs-run'),
    resolve(here, 'native', process.arch, 'lvs-run'),
    resolve(here, '../../dist/native', process.arch, 'lvs-run'),
  ];
  return candidates.find((path) => existsSync(path)) ?? resolve(here, 'lvs-run');
}

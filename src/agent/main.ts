/** Starts the supervisor and its API on the real system, and reports readiness and liveness to systemd. */

import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { createConnection } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { reportConnections } from './api/connection-report.ts';
import { readProcessUsage } from './api/cpu-and-memory-usage.ts';
import { MetricsExporter } from './api/metrics-exporter.ts';
import { startControlServer } from './api/server.ts';
import { BIRD_SOCKET, BirdClient } from './bgp/bird-client.ts';
import { createDrainQuestioner } from './checks/probes/drain-question.ts';
import { createProbeFactory } from './checks/probes/probe-factory.ts';
import { systemClock } from './kernel/clock.ts';
import { CONNECTION_TABLE } from './kernel/connection-table.ts';
import { findLocalInterfaces } from './kernel/local-addresses.ts';
import type { WatchMarkRules } from './kernel/nftables-events.ts';
import type { ProbeSockets } from './kernel/probe-sockets.ts';
import { listProcessIds, readProcessWords } from './kernel/process-table.ts';
import type { ServiceManager } from './kernel/systemd-notify.ts';
import type { TcpConnector } from './kernel/tcp-connector.ts';
import { createChannels } from './notify/alerts/create-channels.ts';
import { tlsTransport } from './resync/tls-transport.ts';
import { EventFile } from './runtime/event-file.ts';
import { Journal } from './runtime/journal.ts';
import { readRunningRelease } from './runtime/running-release.ts';
import { createProgramRunner, createScriptRunner } from './runtime/script-runner.ts';
import { Supervisor } from './supervisor/supervisor.ts';
import type { SupervisorKernel } from './supervisor/system.ts';

export interface AgentPaths {
  /** Path of config.json. The other state files are in the same folder. */
  readonly config: string;
  readonly socket: string;
  readonly vrrpSocket: string;
  readonly handover: string;
  readonly sysctlFile: string;
}

export interface AgentSystem extends SupervisorKernel {
  readonly watchMarkRules: WatchMarkRules;
  readonly manager: ServiceManager;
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
  const { ipvs, manager, peerSockets, streams } = system;
  const clock = systemClock;
  const stateFolder = dirname(paths.config);
  const events = new EventFile({ clock, fs }, join(stateFolder, 'events.jsonl'), (message) => write(`<3>${message}\n`));
  const journal = new Journal(write, () => clock.wall(), events);
  const runProgram = createProgramRunner(findHelperPath());
  const supervisor = new Supervisor({
    ...system,
    clock,
    afterInput: setImmediate,
    fs,
    journal,
    random: Math.random,
    createUuid: randomUUID,
    connectVrrp: () => createConnection(paths.vrrpSocket),
    bird: new BirdClient(BIRD_SOCKET),
    resyncTransport: tlsTransport,
    createChannels,
    processTable: { listProcessIds, readProcessWords },
    findLocalInterfaces,
    reportConnections: () => reportConnections(CONNECTION_TABLE, clock.wall()),
    readProcessUsage,
    createProbe: createProbeFactory({ sockets: peerSockets, streams, runScript: runProgram }),
    askRealserver: createDrainQuestioner(streams),
    runScript: createScriptRunner(findHelperPath()),
    runProgram,
    configPath: paths.config,
    stateFolder,
    runtimeFolder: dirname(paths.socket),
    sysctlFile: paths.sysctlFile,
    handoverMark: paths.handover,
    release: readRunningRelease(import.meta.dirname),
  });
  await supervisor.start();
  const stopWatchingMarks = system.watchMarkRules(
    () => supervisor.checkMarks(),
    () => supervisor.components.hostMonitor.firewall.onChange(),
  );
  const control = await startControlServer(paths.socket, supervisor);
  const metrics = new MetricsExporter({ journal, stored: () => supervisor.stored, text: () => supervisor.metrics() });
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
  return candidates.find((path) => fs.existsSync(path)) ?? resolve(here, 'lvs-run');
}

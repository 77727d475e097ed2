/**
 * Generates long-lived connections that must survive a failover: slow downloads, and keep-alive connections with
 * occasional requests. The keep-alive connections are idle most of the time, and idle connections are the most likely
 * to be lost.
 */

import { pause } from './abortable-sleep.ts';
import { nowMs } from './clock.ts';
import { KeepAlive, type KeepAlivePlan } from './keep-alive.ts';
import type { ConnectionHandle, LongLivedConnection } from './long-lived-connection-interface.ts';
import { Download, type DownloadPlan } from './long-running-download.ts';

/**
 * The settings of a load test with long-lived connections. The keep-alive connections request the URL path that is set
 * in `target`.
 */
export interface LongLivedConnectionsPlan extends KeepAlivePlan, DownloadPlan {
  readonly connections: number;
  readonly downloads: number;
  /** Delay between opening two connections. */
  readonly spacingMs: number;
  readonly durationMs: number;
}

export interface LongLivedConnectionsReport {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly held: readonly LongLivedConnection[];
  readonly cutConnections: number;
  readonly cutDownloads: number;
}

/**
 * Keeps long-lived connections open until the duration has passed or `stop` is aborted, and then tests every
 * connection. Each broken connection is reported to `emit` immediately.
 */
export async function runLongLivedConnections(
  plan: LongLivedConnectionsPlan,
  stop: AbortSignal,
  emit: (line: object) => void,
): Promise<LongLivedConnectionsReport> {
  const startedMs = nowMs();
  const handles: ConnectionHandle[] = [];
  const onCut = (held: LongLivedConnection) => emit({ kind: 'cut', held });
  const openers = [
    ...Array.from({ length: plan.connections }, () => () => new KeepAlive(plan, onCut)),
    ...Array.from({ length: plan.downloads }, () => () => new Download(plan, onCut)),
  ];
  const ticker = setInterval(() => emit({ kind: 'tick', ...buildReport(startedMs, handles) }), 500);
  for (const open of openers) {
    if (stop.aborted) break;
    handles.push(open());
    await pause(plan.spacingMs, stop);
  }
  emit({ kind: 'open', connections: plan.connections, downloads: plan.downloads });
  await pause(plan.durationMs - (nowMs() - startedMs), stop);
  clearInterval(ticker);
  await Promise.all(handles.map((handle) => handle.verify()));
  const report = buildReport(startedMs, handles);
  for (const handle of handles) handle.close();
  return report;
}

function buildReport(startedMs: number, handles: readonly ConnectionHandle[]): LongLivedConnectionsReport {
  const held = handles.map((handle) => handle.getState());
  const countCuts = (kind: LongLivedConnection['kind']) =>
    held.filter((connection) => connection.kind === kind && connection.cut !== undefined).length;
  return {
    startedMs,
    endedMs: nowMs(),
    held,
    cutConnections: countCuts('connection'),
    cutDownloads: countCuts('download'),
  };
}

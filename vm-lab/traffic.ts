/** Runs the load generator in the client namespace and collects its reports. */

import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { CLIENT_SOURCES, CLIENT_SOURCES6 } from './hosts-and-addresses.ts';
import { LabError } from './lab-error.ts';
import type { RequestsPlan, RequestsReport } from './load/fixed-rate-requests.ts';
import type { LongLivedConnectionsPlan, LongLivedConnectionsReport } from './load/long-lived-connections.ts';
import type { Outcome } from './load/request-statistics.ts';
import type { RequestGroup, SequentialRequestsReport } from './load/sequential-requests.ts';
import { buildClientPrefix } from './namespace.ts';
import type { Lab } from './open-running-lab.ts';

const PROGRAM = fileURLToPath(new URL('./load/main.ts', import.meta.url));

const MAX_RECORDED_FAILURES = 1_000;
/**
 * The range of source ports for test traffic. The ports are used in order, because randomly chosen ports can repeat
 * within seconds.
 */
const SEQUENTIAL_PORTS = { first: 10_000, count: 50_000 };

type Times = Pick<Outcome, 'startedMs' | 'endedMs'>;

export interface Traffic<Report> {
  /**
   * Returns the latest statistics, which arrive several times per second. Returns undefined until the first statistics
   * have arrived.
   */
  latest(): Report | undefined;
  /**
   * The start time and cause of each failed request, in order of completion. The list has at most
   * `MAX_RECORDED_FAILURES` entries.
   */
  readonly failures: readonly (Times & { readonly cause: string })[];
  /** The same for the requests that took longer than `delayedAfterMs`. */
  readonly delays: readonly Times[];
  /**
   * Resolves when the statistics satisfy the predicate.
   * @throws LabError on timeout, or if the traffic ends first
   */
  until(predicate: (stats: Report) => boolean, timeoutMs: number): Promise<Report>;
  /** Stops the traffic early and returns the report. */
  stop(): Promise<Report>;
  /** Resolves with the final report. */
  readonly report: Promise<Report>;
}

interface SourceOptions {
  readonly from?: string;
  /**
   * A range of source ports. If set, the client cycles through only these ports, as a proxy does. Tests use this to
   * check that a drain still works when ports are reused.
   */
  readonly ports?: { readonly first: number; readonly count: number };
  /**
   * Whether to use a client address that has been idle for a long time, with sequential source ports. Without this
   * option, the client reuses ports within seconds, but kernels remember a connection for two minutes. A realserver or
   * director could then mistake a new connection for an old one, which would cause failures unrelated to the test.
   */
  readonly freshSource?: boolean;
}

/**
 * Sends requests to a URL such as `http://10.77.1.100/`. By default, it sends one request every 10 ms with a timeout of
 * 250 ms, and runs for at most an hour.
 */
export function startRequests(
  lab: Lab,
  url: string,
  plan: Partial<Omit<RequestsPlan, 'target'>> & SourceOptions = {},
): Traffic<RequestsReport> {
  const { target, rest } = splitPlan(lab, url, plan);
  return startLoad<RequestsReport>(lab, {
    kind: 'requests',
    target,
    intervalMs: 10,
    timeoutMs: 250,
    count: 1_000_000_000,
    durationMs: 3_600_000,
    ...rest,
  });
}

/** Opens long-lived connections. Defaults: ten keep-alive connections with one request per second, and no downloads. */
export function startLongLivedConnections(
  lab: Lab,
  url: string,
  plan: Partial<Omit<LongLivedConnectionsPlan, 'target'>> & SourceOptions = {},
): Traffic<LongLivedConnectionsReport> {
  const { target, rest } = splitPlan(lab, url, plan);
  return startLoad<LongLivedConnectionsReport>(lab, {
    kind: 'held',
    target,
    connections: 10,
    everyMs: 1000,
    downloads: 0,
    downloadPath: '/slow',
    spacingMs: 20,
    patienceMs: 5000,
    durationMs: 3_600_000,
    ...rest,
  });
}

/**
 * Starts sending groups of requests. Within a group, the requests are sent one after another. The groups run
 * concurrently.
 */
export function startSequentialRequests(
  lab: Lab,
  groups: readonly RequestGroup[],
  timeoutMs = 5_000,
): Traffic<SequentialRequestsReport> {
  return startLoad<SequentialRequestsReport>(lab, { kind: 'visits', groups, timeoutMs, durationMs: 600_000 });
}

function splitPlan<Plan extends SourceOptions>(lab: Lab, url: string, plan: Plan) {
  const { from, freshSource = false, ports, ...rest } = plan;
  if (!freshSource) return { target: buildTarget(url, from, ports), rest };
  const sources = url.includes('[') ? CLIENT_SOURCES6 : CLIENT_SOURCES;
  return { target: buildTarget(url, takeNextSource(lab, sources), ports ?? SEQUENTIAL_PORTS), rest };
}

/**
 * Returns the next source address from `sources`, and starts again after the last address. The counter is stored in the
 * lab directory, so all processes share it.
 */
function takeNextSource({ paths: { sources: path } }: Lab, sources: readonly string[]): string | undefined {
  const used = existsSync(path) ? Number(readFileSync(path, 'utf8')) : 0;
  writeFileSync(path, String(used + 1));
  return sources[used % sources.length];
}

function buildTarget(url: string, from: string | undefined, ports: SourceOptions['ports']): RequestsPlan['target'] {
  const { protocol, hostname, port, pathname } = new URL(url);
  const tls = protocol === 'https:';
  return {
    address: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || (tls ? 443 : 80),
    tls,
    path: pathname,
    ...(from === undefined ? {} : { from }),
    ...(ports === undefined ? {} : { ports }),
  };
}

const generators = new Set<ChildProcess>();

/** Ends all traffic that this process has started. */
export function stopAllTraffic(): void {
  for (const child of generators) child.stdin?.end();
}

/** Starts the load generator. The generator exits when its stdin closes, so it never outlives this process. */
function startLoad<Report extends object>(lab: Lab, plan: object): Traffic<Report> {
  // Raise the generator's priority so that system load does not distort its timing. Only root may do this.
  const nicePrefix = process.getuid?.() === 0 ? ['nice', '-n', '-10'] : [];
  const [file = '', ...args] = [
    ...nicePrefix,
    ...buildClientPrefix(lab.namespace),
    process.execPath,
    PROGRAM,
    JSON.stringify(plan),
  ];
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'pipe'] });
  generators.add(child);
  let latest: Report | undefined;
  const recorded: Record<string, (Times & { cause: string })[]> = { failure: [], delay: [] };
  const { failure: failures = [], delay: delays = [] } = recorded;
  let ended = false;
  const watchers = new Set<() => void>();
  const { promise: report, resolve, reject } = Promise.withResolvers<Report>();
  report.catch(() => {});
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text) => {
    stderr += text;
  });
  createInterface({ input: child.stdout }).on('line', (line) => {
    const { kind, ...stats } = JSON.parse(line);
    const list = recorded[kind];
    if (list !== undefined && list.length < MAX_RECORDED_FAILURES) list.push(stats);
    if (kind !== 'tick' && kind !== 'report') return;
    latest = stats;
    if (kind === 'report') resolve(stats);
    for (const watcher of watchers) watcher();
  });
  child.stdin.on('error', () => {});
  child.on('close', (code) => {
    ended = true;
    generators.delete(child);
    reject(new LabError(`the load generator exited with code ${code} and no report: ${stderr.trim()}`));
    for (const watcher of watchers) watcher();
  });
  return {
    latest: () => latest,
    failures,
    delays,
    report,
    stop: () => {
      child.stdin.end();
      return report;
    },
    until: (predicate, timeoutMs) =>
      new Promise((satisfied, failed) => {
        const settle = (act: () => void) => {
          clearTimeout(timer);
          watchers.delete(checkLatest);
          act();
        };
        const checkLatest = () => {
          const stats = latest;
          if (stats !== undefined && predicate(stats)) settle(() => satisfied(stats));
          else if (ended) settle(() => failed(new LabError('the traffic ended before the expected condition was met')));
        };
        const onTimeout = () =>
          settle(() => failed(new LabError(`the traffic did not meet the expected condition within ${timeoutMs} ms`)));
        const timer = setTimeout(onTimeout, timeoutMs);
        watchers.add(checkLatest);
        checkLatest();
      }),
  };
}

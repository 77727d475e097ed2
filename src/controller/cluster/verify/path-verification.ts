/**
 * The path part of the cluster verification: a request for a VIP reaches each realserver, and the answer can return to
 * the client. This file asks the agents. The rules are in the other `path-*` files.
 */

import type { Config } from '../../../model/config/config.ts';
import { omitUnusedDestinations, selectDirectorConfig } from '../../../model/config/per-director.ts';
import { pathProbeReport } from '../../../model/status/path-probe-report.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import type { Fact } from '../../host/facts/host-fact-interface.ts';
import { parseRawHttpResponse } from '../../host/facts/http-response.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { parseAgentError } from '../agent-error.ts';
import { createDirectorAgent } from '../director-agent.ts';
import { describeError, type PathContext, type PathProblem, toFinding } from './path-finding.ts';
import { findStalledHandshakes } from './path-handshakes.ts';
import { createHostReader, type HostReader } from './path-host-reader.ts';
import type { ProbeOutcome } from './path-probe-rules.ts';
import { guardRule, judgePaths } from './path-rules.ts';

export interface PathVerificationOptions {
  /** The open root connections to directors and realservers, by host name. */
  readonly connections: ReadonlyMap<string, Connection>;
  /** The directors to test through. Each one is tested with the configuration that it is running now. */
  readonly directors: readonly string[];
  /** The services to test. The default is all services. */
  readonly services?: readonly string[];
  /** The realservers to test. A realserver that is named here must work even if it is drained. The default is all. */
  readonly realservers?: readonly string[];
  /** Set by a command that has changed nothing, so that the handshakes of the last minute describe the present. */
  readonly countsPastTraffic?: boolean;
  readonly signal?: AbortSignal;
}

/** The agent stops its probes after 20 s. A timeout here breaks the connection, so the margin is wide. */
const PROBE_TIMEOUT_MS = 60_000;

/**
 * Tests the paths. A host that fails or has no connection gives a `not-verified` finding.
 * @throws the reason of `signal`, and nothing else
 */
export async function verifyPaths(options: PathVerificationOptions): Promise<VerificationFinding[]> {
  const hosts = createHostReader(options.connections, options.signal);
  // All probes end before any route is looked up, because the agents loosen their source validation while they probe.
  const probed = await Promise.all(
    options.directors.map(async (director) => ({
      director,
      result: await probeThrough(director, hosts, options).catch(
        (error: unknown): PathProblem => ({
          code: 'path.not_tested',
          severity: 'not-verified',
          message: `the paths through ${director} were not verified: ${describeError(error)}`,
        }),
      ),
    })),
  );
  const findings = await Promise.all(
    probed.map(async ({ director, result }) => {
      const problems = 'code' in result ? [result] : await judgePaths(result.context, result.probes);
      return problems.map((problem) => toFinding(director, problem));
    }),
  );
  options.signal?.throwIfAborted();
  return findings.flat();
}

/**
 * Runs only the rule for the handshakes of real clients, which costs one round trip to each director.
 * @param config - the configuration that the directors run
 * @param skipped - the services to leave out
 */
export async function verifyHandshakes(
  {
    config,
    connections,
    signal,
  }: Pick<PathVerificationOptions, 'connections'> & {
    readonly config: Config;
    readonly signal?: AbortSignal | undefined;
  },
  views: readonly DirectorView[],
  skipped: readonly string[],
): Promise<VerificationFinding[]> {
  const hosts = createHostReader(connections, signal);
  const findings = views.map(async ({ director, state }) => {
    const own = selectDirectorConfig(config, director);
    const services = own.services.filter(({ name }) => !skipped.includes(name));
    if (state === null || services.length === 0) return [];
    const rule = findStalledHandshakes({ director, config: own, state, services, areNamed: false, hosts });
    return (await guardRule(director, 'the live connections', rule)).map((problem) => toFinding(director, problem));
  });
  return (await Promise.all(findings)).flat();
}

async function probeThrough(
  director: string,
  hosts: HostReader,
  options: PathVerificationOptions,
): Promise<{ readonly context: PathContext; readonly probes: ProbeOutcome }> {
  const connection = options.connections.get(director);
  if (connection === undefined) throw new Error('lvsctl is not connected to the host');
  const running = await hosts.read(director, runningConfigFact, null);
  if (running === null) throw new Error(`${AGENT_PATHS.config} is missing or cannot be read`);
  const config = selectDirectorConfig(running, director);
  const services = config.services
    .map(omitUnusedDestinations)
    .filter(({ name }) => options.services?.includes(name) ?? true)
    .map((service) => ({
      ...service,
      realservers: service.realservers.filter(({ name }) => options.realservers?.includes(name) ?? true),
    }))
    .filter(({ realservers }) => realservers.length > 0);
  const state = await createDirectorAgent(director, connection, options.signal).state();
  const probes = services.length === 0 ? [] : await requestProbes(connection, options);
  return {
    context: {
      director,
      config,
      state,
      services,
      areNamed: options.realservers !== undefined,
      countsPastTraffic: options.countsPastTraffic,
      hosts,
    },
    probes,
  };
}

/** The request uses the open root shell, because a new SSH channel with its own `sudo` takes a second on a small host. */
async function requestProbes(
  connection: Connection,
  { services, realservers, signal }: PathVerificationOptions,
): Promise<ProbeOutcome> {
  try {
    const request = buildAgentRequest('POST', '/v1/probe', `${JSON.stringify({ services, realservers })}\n`);
    const limits = { timeoutMs: PROBE_TIMEOUT_MS, ...(signal ? { signal } : {}) };
    const { steps } = await connection.runScript([{ name: AGENT_STEP, commands: [request] }], limits);
    return parseProbeResponse(steps[0]?.stdout ?? '');
  } catch (error) {
    return { reason: describeError(error) };
  }
}

function parseProbeResponse(printed: string): ProbeOutcome {
  const response = parseRawHttpResponse(printed);
  if (response?.status === 404) return { reason: 'its agent is too old; lvsctl apply upgrades it' };
  if (response?.status !== 200) return { reason: `the request to its agent failed: ${parseAgentError(printed)}` };
  const probes = pathProbeReport.safeParse(JSON.parse(response.body)).data?.probes;
  return probes ?? { reason: "its agent's response is not understood" };
}

const runningConfigFact: Fact<null, Config | null> = {
  name: 'running configuration',
  script: () => `cat ${AGENT_PATHS.config} 2>/dev/null || :`,
  parse(printed) {
    try {
      const { config } = JSON.parse(printed) as { config: Config };
      return Array.isArray(config.services) ? config : null;
    } catch {
      return null;
    }
  },
};

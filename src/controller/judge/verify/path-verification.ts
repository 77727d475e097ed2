/**
 * The path part of the cluster verification: a request for a VIP reaches each realserver, and the answer can return to
 * the client. This file asks the agents. The rules are in the other `path-*` files.
 */

import type { Config } from '../../../model/config/config.ts';
import { omitUnusedDestinations, selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { Finding } from '../../../model/finding.ts';
import { type DirectorView, findReadState, isRead } from '../../../model/status/director-view.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { createDirectorAgent } from '../../reach/director-agent.ts';
import { readConfigFile } from '../../reach/running-config.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { describeError, type PathContext, type PathProblem, toFinding } from './path-finding.ts';
import { findStalledHandshakes } from './path-handshakes.ts';
import { createHostReader, type HostReader } from './path-host-reader.ts';
import { requestProbes } from './path-probe-requests.ts';
import type { ProbeOutcome } from './path-probe-rules.ts';
import { guardRule, judgePaths } from './path-rules.ts';
import type { PathSample } from './path-sample.ts';

export interface PathVerificationOptions {
  /** The open root connections to directors and realservers, by host name. */
  readonly connections: ReadonlyMap<string, Connection>;
  /** The directors to test through. Each one is tested with the configuration that it is running now. */
  readonly directors: readonly string[];
  /** The services to test. The default is all services. */
  readonly services?: readonly string[];
  /** The realservers to test. A realserver that is named here must work even if it is drained. The default is all. */
  readonly realservers?: readonly string[];
  /** The states of the directors, if the caller has just read them. */
  readonly views?: readonly DirectorView[];
  /** The paths to leave out, from a sample. The default is none. */
  readonly omitted?: PathSample['omitted'];
  /** Set by a command that has changed nothing, so that the handshakes of the last minute describe the present. */
  readonly countsPastTraffic?: boolean;
  /** The hosts to wait for. Any other host gives a `not-verified` finding if it answers late. The default is all. */
  readonly awaited?: readonly string[] | undefined;
  readonly signal?: AbortSignal;
}

/** The director has answered, but has nothing to test. */
class MissingConfigError extends Error {}

/**
 * Tests the paths. A host that fails or has no connection gives a `not-verified` finding.
 * @throws the reason of `signal`, and nothing else
 */
export async function verifyPaths(options: PathVerificationOptions): Promise<Finding[]> {
  const hosts = createHostReader(options.connections, options.signal, options.awaited);
  // All probes end before any route is looked up, because the agents loosen their source validation while they probe.
  const probed = await Promise.all(
    options.directors.map(async (director) => ({
      director,
      result: await probeThrough(director, hosts, options).catch(
        (error: unknown): PathProblem => ({
          code: 'path.not_tested',
          ...(!(error instanceof MissingConfigError) && { unread: true }),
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
): Promise<Finding[]> {
  const hosts = createHostReader(connections, signal);
  const skippedNames = new Set(skipped);
  const findings = views.filter(isRead).map(async ({ director, state }) => {
    const own = selectDirectorConfig(config, director);
    const services = own.services.filter(({ name }) => !skippedNames.has(name));
    if (services.length === 0) return [];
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
  const { signal, omitted } = options;
  const running = (await readConfigFile(connection, signal ? { signal } : {})).config;
  if (!Array.isArray(running?.services))
    throw new MissingConfigError(`${AGENT_PATHS.config} is missing or cannot be read`);
  const config = selectDirectorConfig(running, director);
  const selected = selectPaths(config.services.map(omitUnusedDestinations), options);
  const services = filterRealservers(selected, (service, name) => !omitted?.get(service)?.has(name));
  const known = findReadState(options.views ?? [], director);
  const state = known ?? (await createDirectorAgent(director, connection, signal).state());
  const probes = await requestProbes(connection, services, signal);
  return {
    context: {
      director,
      config,
      state,
      services,
      watchedServices: selected,
      areNamed: options.realservers !== undefined,
      countsPastTraffic: options.countsPastTraffic,
      hosts,
    },
    probes,
  };
}

/** Returns the selected services, each with only the selected realservers. */
export function selectPaths(
  services: readonly ServiceConfig[],
  selection: Pick<PathVerificationOptions, 'services' | 'realservers'>,
): ServiceConfig[] {
  const [names, realservers] = [selection.services, selection.realservers].map((list) => list && new Set(list));
  return filterRealservers(
    services,
    (service, name) => (names?.has(service) ?? true) && (realservers?.has(name) ?? true),
  );
}

function filterRealservers(
  services: readonly ServiceConfig[],
  isKept: (service: string, realserver: string) => boolean,
): ServiceConfig[] {
  return services
    .map((service) => ({
      ...service,
      realservers: service.realservers.filter(({ name }) => isKept(service.name, name)),
    }))
    .filter(({ realservers }) => realservers.length > 0);
}

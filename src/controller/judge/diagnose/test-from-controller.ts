/** The tests for which the controller acts as a client: it resolves the DNS names, and connects to each service. */
import { randomInt } from 'node:crypto';
import { resolve4, resolve6 } from 'node:dns/promises';
import { connect as dial } from 'node:net';
import { type Address, formatEndpoint } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { hasSeveralPorts } from '../../../model/config/listeners.ts';
import type { Finding } from '../../../model/finding.ts';
import { TEST_CONNECTION_PORTS } from '../../host/facts/handshake-sample.ts';
import { getSystem } from '../../system.ts';
import { toFinding } from '../verify/path-finding.ts';
import type { ClusterEvidence, ControllerLocation, ListenerProbe } from './diagnostic-data.ts';
import type { HostReading } from './read-host-diagnostics.ts';

const MAX_PROBED_LISTENERS = 50;

/** Why a test is left out, and how to run it. */
const OBSTACLES = {
  'outside-lab': ['it is outside the lab', 'lvsctl lab exec client -- lvsctl doctor'],
  'behind-proxy': [
    'it reaches the cluster through a jump host, a proxy or a tunnel',
    'connect to the VIPs from a client, or run lvsctl doctor there',
  ],
  unknown: ['it has reached no host of the cluster', 'repair SSH, and run lvsctl doctor again'],
} as const;

interface TestedListener {
  readonly service: string;
  readonly address: Address;
  readonly port: number;
}

export async function testFromController(
  config: Config,
  location: ControllerLocation,
): Promise<HostReading<Pick<ClusterEvidence, 'names' | 'answers'>>> {
  const listeners = config.services.flatMap(({ name, listen }) =>
    listen
      .filter((listener) => listener.protocol === 'tcp' && !hasSeveralPorts(listener))
      .map((listener) => ({ service: name, ...listener })),
  );
  const [names, answers] = await Promise.all([
    location === 'outside-lab' ? {} : resolveDnsNames(config),
    location === 'on-network' ? probeListeners(listeners) : [],
  ]);
  const leftOut = [
    ...(answers.length === 0 && listeners.length > 0 ? ['connect to the VIPs'] : []),
    ...(Object.keys(names).length < Object.keys(config.dns).length ? ['look up the DNS names'] : []),
  ];
  return { value: { names, answers }, unverified: reportLeftOut(leftOut, location) };
}

function reportLeftOut(tests: readonly string[], location: ControllerLocation): Finding[] {
  if (location === 'on-network' || tests.length === 0) return [];
  const [reason, fix] = OBSTACLES[location];
  const message = `this machine did not ${tests.join(' or ')}, because ${reason}`;
  return [toFinding(null, { code: 'path.not_tested', message, hints: [fix] })];
}

async function resolveDnsNames({ dns }: Config): Promise<ClusterEvidence['names']> {
  const found = Object.keys(dns).map(async (name) => {
    const lookups = await Promise.allSettled([resolve4(name), resolve6(name)]);
    const addresses = lookups.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    const reason = lookups.flatMap((result) =>
      result.status === 'rejected' ? [(result.reason as Error).message] : [],
    )[0];
    return [name, addresses.length > 0 ? addresses : (reason ?? 'no address records')] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

/** No request is sent, because the application's protocol is unknown. */
function probeListeners(listeners: readonly TestedListener[]): Promise<ListenerProbe[]> {
  const { tryConnect: connect = tryConnect } = getSystem();
  return Promise.all(
    listeners.slice(0, MAX_PROBED_LISTENERS).map(async ({ service, address, port }) => ({
      service,
      listener: formatEndpoint(address, port),
      ...(await connect(address, port)),
    })),
  );
}

function tryConnect(
  host: Address,
  port: number,
  localPort = TEST_CONNECTION_PORTS.first + randomInt(TEST_CONNECTION_PORTS.count),
): Promise<Pick<ListenerProbe, 'error' | 'isRefused'>> {
  return new Promise((resolve) => {
    const socket = dial({ host, port, timeout: 2_000, ...(localPort && { localPort }) });
    const end =
      (error: string | null, isRefused = false) =>
      (): void => {
        socket.destroy();
        resolve({ error, isRefused });
      };
    socket.on('connect', end(null)).on('timeout', end('timed out after 2 s'));
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      if (localPort && (code === 'EADDRINUSE' || code === 'EADDRNOTAVAIL')) resolve(tryConnect(host, port, 0));
      else end(message, code === 'ECONNREFUSED')();
    });
  });
}

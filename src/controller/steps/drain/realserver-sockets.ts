/** Logs in to a draining realserver and reads its sockets. */
import type { Endpoint } from '../../host/facts/established-connections.ts';
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import type { Listing } from '../../host/facts/limited-grep.ts';
import { listeningSocketsFact } from '../../host/facts/listening-sockets.ts';
import { type OpenSocket, openSocketsFact, socketVisibilityFact } from '../../host/facts/open-sockets.ts';
import { routingFact } from '../../host/facts/route-lookup.ts';
import { createHostReader } from '../../judge/verify/path-host-reader.ts';
import type { Target } from '../../reach/read-hosts.ts';
import type { Connect, Connection } from '../../transport/ssh/connection.ts';
import type { RealserverFacts } from './drain-rule.ts';

export interface RealserverSockets {
  readonly facts: RealserverFacts;
  /** @throws if the connection fails */
  read(endpoints: readonly Endpoint[]): Promise<Listing<OpenSocket>>;
  close(): Promise<void>;
}

/** Rejects if lvsctl cannot log in. */
export type OpenRealserver = (name: string) => Promise<RealserverSockets>;

/** Short, because the drain also works without the login, and an operator may reach only the directors. */
const CONNECT_TIMEOUT_MS = 5_000;
const READ_TIMEOUT_MS = 15_000;

/** @param targets - the hosts that lvsctl manages */
export function createRealserverOpener(
  targets: readonly Target[],
  connect: Connect,
  signal?: AbortSignal,
): OpenRealserver {
  return async (name) => {
    const target = targets.find(({ wanted }) => wanted.host === name);
    if (target === undefined) throw new Error('it is unmanaged');
    const options = { ...(signal ? { signal } : {}), connectTimeoutMs: CONNECT_TIMEOUT_MS };
    const connection = await connect(target.connection, options);
    const close = (): Promise<void> => connection.close().catch(() => undefined);
    try {
      return { ...(await inspectRealserver(connection, signal)), close };
    } catch (error) {
      await close();
      throw error;
    }
  };
}

/** Uses an open connection, and leaves it open. */
export async function inspectRealserver(connection: Connection, signal?: AbortSignal): Promise<RealserverSockets> {
  const { name } = connection.host;
  const reader = createHostReader(new Map([[name, connection]]), signal);
  const [visibility, { addresses }, listening, { natTables }] = await Promise.all([
    reader.read(name, socketVisibilityFact, null),
    reader.read(name, routingFact, null),
    reader.read(name, listeningSocketsFact, null),
    reader.read(name, firewallFact, ALL_RULES),
  ]);
  return {
    facts: { ...visibility, addresses: addresses.map(({ address }) => address), listening, natTables },
    async read(endpoints) {
      const step = { name: openSocketsFact.name, text: openSocketsFact.script(endpoints) };
      const { steps } = await connection.runScript([step], {
        ...(signal ? { signal } : {}),
        timeoutMs: READ_TIMEOUT_MS,
      });
      return openSocketsFact.parse(steps[0]?.stdout ?? '');
    },
    close: async () => {},
  };
}

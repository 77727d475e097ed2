/**
 * Reads host facts for the rules of the path verification. Each query runs only once per host. Queries that are made
 * for one host at the same time are sent in one round trip.
 */
import { setImmediate } from 'node:timers/promises';
import type { Fact } from '../../host/facts/host-fact-interface.ts';
import { orLate } from '../../reach/poll-clock.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

export interface HostReader {
  /** @throws Error if the host cannot be asked */
  read<Query, Result>(host: string, fact: Fact<Query, Result>, query: Query): Promise<Result>;
}

interface Batch {
  readonly scripts: string[];
  readonly outputs: Promise<readonly string[]>;
}

const TIMEOUT_MS = 60_000;
const [PATIENCE_MS, PATIENCE_PER_QUERY_MS] = [5_000, 150];
/** Each query starts a process on the host. This limit bounds the time spent on a host with very many VIPs. */
const MAX_QUESTIONS_PER_HOST = 300;

/** @param awaited - the hosts that get the whole timeout; by default all */
export function createHostReader(
  connections: ReadonlyMap<string, Connection>,
  signal?: AbortSignal,
  awaited?: readonly string[],
): HostReader {
  const late = new Set<string>();
  const answers = new Map<string, Map<string, Promise<unknown>>>();
  const batches = new Map<string, Batch>();

  async function send(host: string, connection: Connection, scripts: readonly string[]): Promise<string[]> {
    await setImmediate();
    batches.delete(host);
    const steps = scripts.map((text, index) => ({ name: `path ${index}`, text }));
    const giveUp = (): never => {
      late.add(host);
      throw new Error(`${host} does not answer`);
    };
    if (late.has(host)) giveUp();
    const running = connection.runScript(steps, { timeoutMs: TIMEOUT_MS, ...(signal ? { signal } : {}) });
    const patienceMs = PATIENCE_MS + scripts.length * PATIENCE_PER_QUERY_MS;
    const result = await ((awaited?.includes(host) ?? true) ? running : orLate(running, patienceMs, giveUp));
    if (result.failed !== null) throw new Error(`a command failed on ${host}: ${result.failed.stderr.slice(0, 200)}`);
    return result.steps.map(({ stdout }) => stdout);
  }

  async function ask(host: string, script: string): Promise<string> {
    const connection = connections.get(host);
    if (connection === undefined) throw new Error('lvsctl is not connected to the host');
    const scripts: string[] = batches.get(host)?.scripts ?? [];
    const batch = batches.get(host) ?? { scripts, outputs: send(host, connection, scripts) };
    batches.set(host, batch);
    const index = scripts.push(script) - 1;
    return (await batch.outputs)[index] ?? '';
  }

  return {
    async read<Query, Result>(host: string, fact: Fact<Query, Result>, query: Query): Promise<Result> {
      const known = answers.getOrInsert(host, new Map());
      const script = fact.script(query);
      if (!known.has(script)) {
        if (known.size >= MAX_QUESTIONS_PER_HOST)
          throw new Error(`lvsctl looks up at most ${MAX_QUESTIONS_PER_HOST} routes on a host; select one service`);
        known.set(
          script,
          ask(host, script).then((printed) => fact.parse(printed)),
        );
      }
      return known.get(script) as Promise<Result>;
    },
  };
}

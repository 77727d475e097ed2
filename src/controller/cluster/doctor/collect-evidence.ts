/** Looks at everything that a diagnosis goes by: hosts over the connections that are open, names and services from here. */
import { resolve4, resolve6 } from 'node:dns/promises';
import { connect as dial } from 'node:net';
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { type AgentEvent, agentEvent } from '../../../model/status/event.ts';
import { vitalsFact } from '../../host/facts/diagnostics.ts';
import { differencesOf } from '../../host/operations/host-changes.ts';
import { createAgentClient, dialThrough } from '../../transport/agent-client/client.ts';
import type { Reading } from '../hosts.ts';
import { contextFor, type HostPlan, planHosts } from '../plan/plan.ts';
import type { View } from '../plan/snapshot.ts';
import type { Answer, HostSeen, Seen } from './evidence.ts';

const TIMEOUT_MS = 20_000;
/** What has been put right by itself is news for so long. */
const RECENT_MS = 600_000;

export async function look(config: Config, view: View): Promise<Seen> {
  const { readings, shared } = view;
  const plans = new Map(planHosts(readings, shared).map((plan) => [plan.host, plan]));
  const [hosts, names, answers] = await Promise.all([
    Promise.all(
      readings.flatMap((reading) => {
        const plan = plans.get(reading.target.wanted.host);
        return plan === undefined ? [] : [lookAt(reading, plan, view)];
      }),
    ),
    namesOf(config),
    answersOf(config),
  ]);
  return { config, hosts, names, answers };
}

type Read = Extract<Reading, { readonly facts: unknown }>;

async function lookAt(reading: Reading, plan: HostPlan, { shared }: View): Promise<HostSeen> {
  const { wanted } = reading.target;
  const base = { host: wanted.host, wanted, plan };
  if (!('facts' in reading)) return { ...base, read: null };
  const { facts, connection } = reading;
  const own = facts.network.addresses.map(({ address }) => address);
  const vips = (wanted.director?.vips ?? []).map(({ address }) => address).filter((vip) => !own.includes(vip));
  const steps = [{ name: vitalsFact.name, text: vitalsFact.script({ vips }) }];
  const [printed, events] = await Promise.all([
    connection.runScript(steps, { timeoutMs: TIMEOUT_MS }).then(
      (result) => result.steps[0]?.stdout ?? '',
      () => '',
    ),
    facts.agent?.state ? eventsOf(reading) : [],
  ]);
  const differences = plan.unmanaged ? [] : differencesOf(wanted, facts, contextFor(facts, shared));
  return { ...base, read: { facts, vitals: vitalsFact.parse(printed), differences, events } };
}

async function eventsOf({ target, connection }: Read): Promise<AgentEvent[]> {
  const client = createAgentClient(target.wanted.host, dialThrough(connection));
  const events: AgentEvent[] = [];
  try {
    for await (const line of client.stream('/v1/events', { signal: AbortSignal.timeout(TIMEOUT_MS) })) {
      const event = agentEvent.safeParse(line);
      if (event.success) events.push(event.data);
    }
  } catch {
    // what there is will do
  }
  const newest = events.at(-1)?.at ?? 0;
  return events.filter(({ at }) => at >= Math.max(newest, Date.now()) - RECENT_MS);
}

async function namesOf({ dns }: Config): Promise<Seen['names']> {
  const found = Object.keys(dns).map(async (name) => {
    const asked = await Promise.allSettled([resolve4(name), resolve6(name)]);
    const addresses = asked.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
    const reason = asked.flatMap((one) => (one.status === 'rejected' ? [(one.reason as Error).message] : []))[0];
    return [name, addresses.length > 0 ? addresses : (reason ?? 'it has no address')] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

/** A connection, no request: what a service speaks is its own. */
async function answersOf({ services }: Config): Promise<Answer[]> {
  const asked = services.flatMap(({ name, listen }) =>
    listen.filter(({ protocol, port }) => protocol === 'tcp' && port > 0).map((one) => ({ service: name, ...one })),
  );
  return Promise.all(
    asked.slice(0, MOST_ASKED).map(async ({ service, address, port }) => ({
      service,
      listener: `${address.includes(':') ? `[${address}]` : address}:${port}`,
      error: await errorOf(address, port),
    })),
  );
}

const MOST_ASKED = 50;

function errorOf(host: Address, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = dial({ host, port, timeout: 2_000 });
    const end = (error: string | null) => (): void => {
      socket.destroy();
      resolve(error);
    };
    socket.on('connect', end(null)).on('timeout', end('no answer within 2 s'));
    socket.on('error', (error) => end(error.message)());
  });
}

/** Counts the clients of a draining realserver in the directors' connection entries. Does no I/O. */
import { type Address, formatEndpoint, isInNetwork } from '../../../model/address.ts';
import type { ServicePersistence } from '../../../model/config/drain-settings.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import { isProbeSource } from '../../../model/config/via-vip-probes.ts';
import { type ConnectionEntry, getConnectionKey } from '../../../model/ipvs-connection.ts';
import { type Flow, usesSockets } from './drain-rule.ts';
import type { ObservedEntry } from './entry-history.ts';
import type { ClientCount, EntryTables, Evidence, WaitLimits } from './evidence.ts';
import { isStandbyFor } from './progress.ts';

/** Half of the default drain timeout, and longer than the usual keep-alive timeouts and heartbeat intervals. */
const MIN_SILENCE_MS = 300_000;

/**
 * Returns after how long a silent entry stops counting. A director cannot tell an idle client from one that has
 * vanished, and keeps the entries of both for longer than the default drain timeout.
 */
export function getSilenceLimit(waitMs: number): number {
  return Math.max(MIN_SILENCE_MS, waitMs / 2);
}

export function isFor(listener: Listener | null, { protocol, virtual, virtualPort }: ConnectionEntry): boolean {
  return listener?.protocol === protocol && listener.address === virtual && acceptsPort(listener, virtualPort);
}

/** Lists each connection of the directors that get traffic once, with its shortest silence. Leaves out the probes. */
export function listClientEntries({ config, states }: Evidence, tables: EntryTables): ObservedEntry[] {
  const entries = states
    .flatMap((state) => {
      const byVip = Map.groupBy(tables.get(state.director)?.items ?? [], ({ virtual }): Address => virtual);
      return [...byVip].flatMap(([vip, own]) => (isStandbyFor(vip, state, states) ? [] : own));
    })
    .filter(({ client, clientPort }) => !isProbeSource(config, client, clientPort))
    .toSorted((a, b) => b.silentMs - a.silentMs);
  return [...new Map(entries.map((entry) => [getConnectionKey(entry), entry])).values()];
}

/** The time that a drain needs to see an empty table. A persistence template outlasts its connections. */
const EXPIRY_MARGIN_MS = { plain: 5_000, persistent: 120_000 };

/**
 * Leaves out the silent entries, unless they all expire before the timeout. Waiting for that is safer for idle clients,
 * and leaves the empty table that `destroy --limit` needs.
 */
export function dropSilent(
  entries: readonly ObservedEntry[],
  { silenceMs, leftMs }: WaitLimits,
  isPersistent: boolean,
): readonly ObservedEntry[] {
  const marginMs = EXPIRY_MARGIN_MS[isPersistent ? 'persistent' : 'plain'];
  const isHeard = ({ silentMs }: ObservedEntry): boolean => silentMs < silenceMs;
  const canWait = entries.every((entry) => isHeard(entry) || entry.expiresInSeconds * 1000 + marginMs <= leftMs);
  return canWait ? entries : entries.filter(isHeard);
}

export function countEntries(
  evidence: Evidence,
  flows: readonly Flow[],
  tables: EntryTables,
  limits: WaitLimits,
): ClientCount {
  const { templates = [], connections = [] } = Object.groupBy(listEntries(evidence, flows, tables), ({ clientPort }) =>
    clientPort === 0 ? 'templates' : 'connections',
  );
  const waiting = flows.flatMap(({ service }) => evidence.rule.settings.persistent.get(service) ?? []);
  const heard = dropSilent(connections, limits, waiting.length > 0);
  const bound = templates.filter((template) =>
    waiting.some((persistence) => heard.length > 0 || !hasOutlivedClient(template, persistence, connections)),
  );
  const findOwners = (entry: ObservedEntry): readonly Flow[] => {
    const own = flows.filter(({ listener }) => isFor(listener, entry));
    return own.length > 0 ? own : flows;
  };
  const live = [...heard, ...bound];
  return {
    connections: live.length,
    clients: live.map(({ client, clientPort }) => (clientPort === 0 ? client : formatEndpoint(client, clientPort))),
    services: [...new Set(live.flatMap(findOwners))].map(({ service }) => service),
    silent: connections.length - heard.length,
  };
}

/**
 * An entry that matches no listener counts too, because it can be an FTP data connection, or have the firewall mark of
 * another program.
 */
function listEntries(evidence: Evidence, flows: readonly Flow[], tables: EntryTables): ObservedEntry[] {
  const { rule } = evidence;
  const rips = new Set(flows.map(({ rip }) => rip));
  const others = [...rule.undrained, ...rule.flows.filter(usesSockets).map(({ listener }) => listener)];
  const isOwn = (entry: ObservedEntry): boolean =>
    flows.some(({ listener }) => isFor(listener, entry)) || !others.some((listener) => isFor(listener, entry));
  return listClientEntries(evidence, tables).filter((entry) => rips.has(entry.destination) && isOwn(entry));
}

/** The kernel renews an expired template for this long while it has connections (ip_vs_conn.c, ip_vs_conn_expire). */
const TEMPLATE_RENEWAL_SECONDS = 60;

/** Whether only silent connections keep a persistence template in the table. */
function hasOutlivedClient(
  template: ObservedEntry,
  { timeoutMs, netmask }: ServicePersistence,
  silent: readonly ObservedEntry[],
): boolean {
  const own = silent.filter(({ client }) => isInNetwork(client, template.client, netmask));
  const isRenewed = template.expiresInSeconds <= TEMPLATE_RENEWAL_SECONDS;
  return isRenewed && own.length > 0 && own.every(({ silentMs }) => silentMs >= timeoutMs);
}

/**
 * Finds the changes that running UDP flows do not follow. A sender that keeps its source port also keeps its entry, so
 * unlike a TCP connection it may never end. Does no I/O.
 */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';
import { hasSyncDaemons, KERNEL_DEFAULT_TIMEOUTS } from '../../../model/config/connection-sync.ts';
import { formatDuration } from '../../../model/config/duration.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { listMasqueradedNetworks } from '../../../model/config/masquerading.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';

/** @param listeners - those that pass from `old` to `next`; null stands for a mark */
export function warnOfRunningFlows(
  old: ServiceConfig,
  next: ServiceConfig,
  listeners: readonly (Listener | null)[],
  after: Config,
): string[] {
  const mayBeUdp = listeners.some((listener) => listener === null || listener.protocol === 'udp');
  // A new mode ends all flows.
  if (!mayBeUdp || old.onePacket || old.mode !== next.mode) return [];
  const idle = `until they have been idle for ${formatDuration(after.ipvs.timeoutsMs.udp ?? KERNEL_DEFAULT_TIMEOUTS.udpMs)}`;
  if (next.onePacket) {
    // Without a sync daemon, the agent can end the flows only together with the TCP connections of the same mark.
    const isMixed = next.mark !== null && !isOnlyUdp(next);
    return isMixed && !hasSyncDaemons(after) ? [`running UDP flows can stay on their realserver ${idle}`] : [];
  }
  return [
    ...(changesSpread(old, next) ? [`running UDP flows stay on their realserver ${idle}`] : []),
    ...(old.sourceNat === next.sourceNat ? [] : [`running UDP flows keep their source address ${idle}`]),
  ];
}

function isOnlyUdp({ listen, externalMark }: ServiceConfig): boolean {
  return externalMark === undefined && listen.every(({ protocol }) => protocol === 'udp');
}

/** The removal of a realserver does not count, because its flows move when it is deleted. */
function changesSpread(old: ServiceConfig, next: ServiceConfig): boolean {
  const describe = ({ scheduler, schedulerPort, persistence }: ServiceConfig): string =>
    toCanonicalJson([scheduler, schedulerPort, persistence?.netmask]);
  const weights = new Map(old.realservers.map(({ address, port, weight }) => [`${address} ${port}`, weight]));
  return (
    describe(old) !== describe(next) ||
    next.realservers.some(({ address, port, weight }) => weights.get(`${address} ${port}`) !== weight)
  );
}

export function warnOfMasqueradedFlows(before: Config, after: Config): { path: string[]; what: string }[] {
  const listSources = (config: Config) => {
    const realservers = config.realservers.flatMap(({ name, masquerade: to }) => (to ? { name, to } : []));
    return new Map([...realservers, ...listMasqueradedNetworks(config)].map(({ name, to }) => [name, to]));
  };
  const next = listSources(after);
  return [...listSources(before)]
    .filter(([name, to]) => next.get(name) !== to)
    .map(([name]) => ({
      path: [],
      what: `masquerading of ${name} changes: open connections and running UDP flows keep their source address until they end`,
    }));
}

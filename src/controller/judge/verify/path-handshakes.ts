/** The rule of the path verification that looks at the TCP handshakes of real clients on a director. */
import type { Address } from '../../../model/address.ts';
import { KERNEL_DEFAULT_TIMEOUTS } from '../../../model/config/connection-sync.ts';
import { acceptsPort } from '../../../model/config/listeners.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { parseKernelAddress, toKernelAddress } from '../../../model/ipvs-connection.ts';
import { type EntryGroup, type HandshakeQuery, handshakeSampleFact } from '../../host/facts/handshake-sample.ts';
import { type PathContext, type PathProblem, rateFault } from './path-finding.ts';
import { listServiceChecks } from './service-lookup.ts';

/** Fewer stalled handshakes, or a smaller share of a realserver's connections, are normal on a lossy network. */
const MIN_STALLED = 3;
const MIN_STALLED_SHARE = 0.2;
/** How long handshakes must keep failing after the last packet of a served client. */
const UNSERVED_SECONDS = 5;
/** How long a command watches the traffic, so that handshakes from before its change do not count. */
const WATCH_SECONDS = 4;

/** The lifetimes that each packet restarts (ip_vs_proto_tcp.c). Those of ESTABLISHED and FIN_WAIT can be set. */
const LIFETIME_SECONDS: Readonly<Record<string, number>> = { SYN_RECV: 60, CLOSE: 10, CLOSE_WAIT: 60, LAST_ACK: 30 };
const OTHER_LIFETIME_SECONDS = 120;

interface Handshakes {
  readonly total: number;
  /** The handshakes that are still incomplete more than a second after the last SYN. */
  readonly stalled: number;
  /** The stalled ones that came well after the last packet of any client that got an answer. */
  readonly unserved: number;
}

/**
 * Reports realservers with which clients start a handshake and never complete it. That is a failure if no client is
 * served any more. A SYN flood looks the same in a sample, so the whole table must confirm it.
 */
export async function findStalledHandshakes(context: PathContext): Promise<PathProblem[]> {
  const { director, config, services, hosts, countsPastTraffic } = context;
  const ignored = config.directors.flatMap(({ dips }) => dips.map(({ address }) => toKernelAddress(address)));
  const read = (query: Omit<HandshakeQuery, 'ignored'>) =>
    hosts.read(director, handshakeSampleFact, { ignored, ...query });
  const sample = await read({ isComplete: false });
  if (sample === null) throw new Error('the connection table could not be read in time');
  // A table that is too large confirms nothing, so the sample then gives a warning.
  const readAll = async () =>
    (await read({ isComplete: true, ...(!countsPastTraffic && { delaySeconds: WATCH_SECONDS }) })) ?? [];
  const byRealserver = Map.groupBy(sample, ({ realserver }) => realserver);
  const stalling = new Set(
    sample.flatMap(({ state, realserver }) => (state === 'SYN_RECV' ? parseKernelAddress(realserver) : [])),
  );
  const judge = async (service: ServiceConfig, destination: DestinationConfig): Promise<PathProblem[]> => {
    const { name, address } = destination;
    const own = selectGroups(byRealserver.get(toKernelAddress(address)) ?? [], service, address);
    const { total, stalled, unserved } = countHandshakes(context, own);
    if (stalled < MIN_STALLED || rateFault(context, service.name, destination) === 'warning') return [];
    const subject = { service: service.name, realserver: name };
    const path = `through ${director} to ${name} (service ${service.name})`;
    const listClients = `ssh ${director} ipvsadm -Lnc | grep SYN_RECV   # shows the clients`;
    if (unserved >= MIN_STALLED) {
      const all = await readAll();
      const maxAge = countsPastTraffic ? getHealthySeconds(context, service.name, name) : WATCH_SECONDS - 1;
      const failed = countHandshakes(context, selectGroups(all, service, address), maxAge).unserved;
      const message = `${failed} recent TCP handshakes of clients ${path} failed, and none completed`;
      const hints = [
        `check the return path from ${name} to the clients: its routes, NAT rules and firewall`,
        listClients,
      ];
      if (failed >= MIN_STALLED)
        return [{ ...subject, code: 'path.handshakes_failed', severity: 'failure', message, hints }];
    } else if (stalled < total * MIN_STALLED_SHARE) return [];
    const message = `${stalled} of ${total} sampled connections ${path} did not complete the TCP handshake in the last minute. Either some clients get no answer, or this is a SYN flood`;
    return [{ ...subject, code: 'path.handshakes_stalled', severity: 'warning', message, hints: [listClients] }];
  };
  const problems = services.flatMap((service) =>
    service.realservers.filter(({ address }) => stalling.has(address)).map((own) => judge(service, own)),
  );
  return (await Promise.all(problems)).flat();
}

/** Handshakes from before the realserver's checks recovered belong to an outage that is over. */
function getHealthySeconds({ state }: PathContext, service: string, realserver: string): number {
  const own = listServiceChecks(state, service).filter((check) => check.realserver === realserver);
  return Math.min(...own.map(({ since }) => (state.at - since) / 1_000));
}

function selectGroups(groups: readonly EntryGroup[], { listen }: ServiceConfig, rip: Address): EntryGroup[] {
  const tcp = listen
    .filter(({ protocol }) => protocol === 'tcp')
    .map((own) => ({ ...own, vip: toKernelAddress(own.address) }));
  const wanted = toKernelAddress(rip);
  return groups.filter(
    ({ vip, port, realserver }) =>
      realserver === wanted && tcp.some((own) => own.vip === vip && acceptsPort(own, port)),
  );
}

/** Every state after SYN_RECV shows that an answer arrived. That includes CLOSE, since only an answer causes a reset. */
function countHandshakes(
  { config: { ipvs }, state: { timeouts } }: PathContext,
  groups: readonly EntryGroup[],
  maxAge = Number.POSITIVE_INFINITY,
): Handshakes {
  const lifetimes: Readonly<Record<string, number>> = {
    ...LIFETIME_SECONDS,
    ESTABLISHED: (timeouts?.tcpMs ?? ipvs.timeoutsMs.tcp ?? KERNEL_DEFAULT_TIMEOUTS.tcpMs) / 1_000,
    FIN_WAIT: (timeouts?.tcpFinMs ?? ipvs.timeoutsMs.tcpFin ?? KERNEL_DEFAULT_TIMEOUTS.tcpFinMs) / 1_000,
  };
  const getAge = ({ state, expiresSeconds }: EntryGroup): number =>
    (lifetimes[state] ?? OTHER_LIFETIME_SECONDS) - expiresSeconds;
  const sum = (selected: readonly EntryGroup[]): number => selected.reduce((total, { count }) => total + count, 0);
  const stalled = groups.filter((group) => group.state === 'SYN_RECV' && getAge(group) > 1);
  const servedAge = groups
    .filter(({ state }) => state !== 'SYN_RECV')
    .reduce((least, group) => Math.min(least, getAge(group)), Number.POSITIVE_INFINITY);
  const unserved = stalled.filter((group) => getAge(group) <= Math.min(maxAge, servedAge - UNSERVED_SECONDS));
  return { total: sum(groups), stalled: sum(stalled), unserved: sum(unserved) };
}

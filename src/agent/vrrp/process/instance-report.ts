/** Builds the per-instance status that the VRRP process reports to the supervisor. Does no I/O. */
import { listTrackerStatuses } from '../protocol/evaluate-trackers.ts';
import type { Instance } from '../protocol/instance-state.ts';
import { getAdvertisedPriority } from '../protocol/restraints.ts';
import type { RouterMaps } from '../protocol/router-table.ts';
import type { InstanceReport, TrackerReport, UnknownRouterReport } from '../protocol/supervisor-messages.ts';
import type { HmacAuthenticator } from './hmac-authenticator.ts';
import type { InstanceLastPackets } from './last-packets.ts';
import type { PacketReceiver } from './packet-receiver.ts';
import type { VrrpSockets } from './raw-sockets.ts';
import type { UnknownRouterEntry } from './unexpected-vrrp-senders.ts';
import type { VirtualRoutes } from './virtual-routes.ts';

export interface ReportSources {
  readonly router: RouterMaps;
  readonly receiver: Pick<PacketReceiver, 'lastPackets' | 'unknownRouters'>;
  readonly authenticator: Pick<HmacAuthenticator, 'report'>;
  readonly sockets: Pick<VrrpSockets, 'countSent'>;
  readonly routes: Pick<VirtualRoutes, 'report'>;
  readonly nowMs: number;
  /** Wall-clock time minus monotonic time. */
  readonly offsetMs: number;
}

export function reportInstance(instance: Instance, sources: ReportSources): InstanceReport {
  const { router, receiver, authenticator, sockets, routes, nowMs, offsetMs } = sources;
  const trackers = listTrackerStatuses(instance.setup, router.around).map(
    ({ kind, name, weight, state, isDown, onFail, role }): TrackerReport => ({
      kind,
      name,
      weight,
      state,
      isDown,
      ...(onFail && { onFail }),
      ...(role && { role }),
    }),
  );
  const { name } = instance.setup;
  const added = router.addedVips.get(name);
  return {
    ...buildInstanceReport(added === undefined ? instance : { ...instance, setup: added.setup }, offsetMs),
    advertsSent: sockets.countSent(name),
    ...buildLastPacketsReport(receiver.lastPackets.get(name), offsetMs),
    trackers,
    ...routes.report(instance),
    hmac: authenticator.report(name, offsetMs),
    owners: [...(router.probing.get(name)?.owners ?? []), ...(added?.probing.owners ?? [])],
    ...(added === undefined ? {} : { probingVips: added.probing.addresses }),
    strangers: receiver.unknownRouters.list(name, nowMs).map((entry) => buildUnknownRouterReport(entry, offsetMs)),
  };
}

function buildUnknownRouterReport(
  { sinceMs, atMs, ...unknownRouter }: UnknownRouterEntry,
  offsetMs: number,
): UnknownRouterReport {
  return { ...unknownRouter, since: Math.round(sinceMs + offsetMs), at: Math.round(atMs + offsetMs) };
}

function buildLastPacketsReport(
  { accepted, dropped }: InstanceLastPackets,
  offsetMs: number,
): Pick<InstanceReport, 'lastAdvert' | 'lastDropped'> {
  const at = ({ atMs }: { readonly atMs: number }): number => Math.round(atMs + offsetMs);
  return {
    lastAdvert: accepted === null ? null : { source: accepted.source, priority: accepted.priority, at: at(accepted) },
    lastDropped: Object.fromEntries(
      Object.entries(dropped).map(([reason, packet]) => [reason, { source: packet.source, at: at(packet) }]),
    ),
  };
}

function buildInstanceReport(instance: Instance, offsetMs: number): Omit<InstanceReport, 'advertsSent'> {
  const { virtualMac } = instance.setup;
  const { setup, state, cause, priority, master, advertsReceived, dropped, waitingFor } = instance;
  const { handingOver, lameDuck } = instance;
  const loweredPriority = getAdvertisedPriority(instance);
  const toEpochMs = (ms: number): number => Math.round(ms + offsetMs);
  return {
    name: setup.name,
    vrid: setup.vrid,
    version: setup.version,
    interface: setup.interface,
    state,
    since: toEpochMs(instance.sinceMs),
    cause,
    priority,
    basePriority: setup.basePriority,
    ...(state === 'MASTER' && loweredPriority < priority && { loweredPriority }),
    vips: setup.addresses.map(({ address }) => address),
    master,
    advertIntervalMs: setup.advertIntervalMs,
    advertsReceived,
    dropped,
    waitingFor,
    transitions: instance.transitions,
    ...(setup.source === null ? {} : { source: setup.source }),
    ...(handingOver === null
      ? {}
      : {
          handingOver: {
            since: toEpochMs(handingOver.sinceMs),
            deadline: toEpochMs(handingOver.deadlineMs),
            cause: handingOver.cause,
          },
        }),
    ...(lameDuck === null ? {} : { lameDuckUntil: toEpochMs(lameDuck.untilMs) }),
    ...(virtualMac === undefined ? {} : { virtualMac: { interface: virtualMac.interface, mac: virtualMac.mac } }),
  };
}

/** Builds the per-instance status that the VRRP process reports to the supervisor. Does no I/O. */
import type { Clock } from '../../kernel/clock.ts';
import { listTrackerStatuses } from '../protocol/evaluate-trackers.ts';
import type { Instance } from '../protocol/instance-state.ts';
import type { Router } from '../protocol/router-state.ts';
import type { InstanceReport, TrackerReport, UnknownRouterReport } from '../protocol/supervisor-messages.ts';
import type { HmacAuthenticator } from './hmac-authenticator.ts';
import type { InstanceLastPackets } from './last-packets.ts';
import type { PacketReceiver } from './packet-receiver.ts';
import type { VrrpSockets } from './raw-sockets.ts';
import type { UnknownRouterEntry } from './unexpected-vrrp-senders.ts';
import type { VirtualRoutes } from './virtual-routes.ts';

/**
 * Returns a status report for each VRRP instance.
 * @param clock - used to convert monotonic times to epoch times
 */
export function buildInstanceReports(
  router: Router,
  { lastPackets, unknownRouters }: Pick<PacketReceiver, 'lastPackets' | 'unknownRouters'>,
  authenticator: Pick<HmacAuthenticator, 'report'>,
  sockets: Pick<VrrpSockets, 'countSent'>,
  routes: Pick<VirtualRoutes, 'report'>,
  clock: Pick<Clock, 'now' | 'wall'>,
): InstanceReport[] {
  const offsetMs = clock.wall() - clock.now();
  return Object.values(router.instances).map((instance) => {
    const trackers = listTrackerStatuses(instance.setup, router.around).map(
      ({ kind, name, weight, state, isDown }): TrackerReport => ({ kind, name, weight, state, isDown }),
    );
    const { name } = instance.setup;
    const added = router.addedVips?.[name];
    return {
      ...buildInstanceReport({ ...instance, setup: added?.setup ?? instance.setup }, offsetMs),
      advertsSent: sockets.countSent(name),
      ...buildLastPacketsReport(lastPackets.get(name), offsetMs),
      trackers,
      ...routes.report(instance),
      hmac: authenticator.report(name, offsetMs),
      owners: [router.probing?.[name], added?.probing].flatMap((probing) => probing?.owners ?? []),
      ...(added === undefined ? {} : { probingVips: added.probing.addresses }),
      strangers: unknownRouters.list(name, clock.now()).map((entry) => buildUnknownRouterReport(entry, offsetMs)),
    };
  });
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

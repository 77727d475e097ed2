/** Builds the tables of `lvsctl status`. The IPVS table uses the familiar format of `ipvsadm -Ln`. */

import { formatEndpoint } from '../address.ts';
import { formatQuantity } from '../input-limits.ts';
import type { DestinationState, InstanceState, ServiceState } from './agent-state.ts';
import { type DirectorView, isUnread, listReadStates } from './director-view.ts';
import { buildUnmanagedRow } from './keepalived-director-status.ts';
import { describeProgress, listCommandsOf } from './notify-commands.ts';
import { describeHmacState } from './vrrp-hmac-status.ts';
import { describePriorityAdjustments } from './vrrp-tracker-status.ts';

const FORWARD_LABELS: Readonly<Record<string, string>> = { dr: 'Route', nat: 'Masq', tun: 'Tunnel', local: 'Local' };

/** Returns the name that ipvsadm gives to a forwarding method. */
export function formatForwardMethod(forward: DestinationState['forward']): string {
  return FORWARD_LABELS[forward] ?? forward;
}

/** Formats the IPVS table with the same columns, order and widths as ipvsadm(8). */
export function formatIpvsTable(services: readonly ServiceState[]): string {
  return [
    'Prot LocalAddress:Port Scheduler Flags',
    '  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn',
    ...services.flatMap((service) => [formatServiceLine(service), ...service.destinations.map(formatDestinationLine)]),
  ].join('\n');
}

export function formatServiceLine({
  protocol,
  address,
  port,
  mark,
  scheduler,
  flags,
  persistenceMs,
}: ServiceState): string {
  const listener = protocol === 'fwm' ? String(mark ?? 0) : formatEndpoint(address, port);
  const persistent = persistenceMs > 0 ? [`persistent ${Math.round(persistenceMs / 1000)}`] : [];
  // ipvsadm shows scheduler flags in parentheses, and one-packet scheduling as the separate word `ops`.
  const schedulerFlags = flags.filter((flag) => flag !== 'ops');
  const brackets = schedulerFlags.length > 0 ? [`(${schedulerFlags.join(',')})`] : [];
  const onePacket = flags.includes('ops') ? ['ops'] : [];
  return [`${protocol.toUpperCase().padEnd(4)} ${listener}`, scheduler, ...brackets, ...onePacket, ...persistent].join(
    ' ',
  );
}

function formatDestinationLine({ address, port, forward, weight, active, inactive }: DestinationState): string {
  const [where, how] = [formatEndpoint(address, port).padEnd(28), formatForwardMethod(forward).padEnd(7)];
  return `  -> ${where} ${how} ${String(weight).padEnd(6)} ${String(active).padEnd(10)} ${inactive}`;
}

/**
 * Builds the rows of the VRRP table, starting with the header row. There is one row for each combination of instance
 * and director.
 */
export function buildVrrpRows(views: readonly DirectorView[]): string[][] {
  const names = [...new Set(listReadStates(views).flatMap(({ vrrp }) => vrrp.instances.map(({ name }) => name)))];
  const rows = names.flatMap((name) => views.map((view) => buildVrrpRow(name, view, views)));
  return [['Instance', 'VRID', 'Director', 'State', 'Prio', 'Since (UTC)', 'VIPs', 'Cause'], ...rows];
}

function buildVrrpRow(name: string, view: DirectorView, views: readonly DirectorView[]): string[] {
  const { director } = view;
  if (isUnread(view))
    return view.foreign === undefined
      ? [name, '', director, 'unknown', '', '', '', '']
      : buildUnmanagedRow(name, director, view.foreign, listReadStates(views));
  const instance = view.state.vrrp.instances.find((candidate) => candidate.name === name);
  if (!instance) return [name, '', director, 'not a member', '', '', '', ''];
  const held = instance.state === 'MASTER' ? formatHeldVips(instance) : '';
  const since = new Date(instance.since).toISOString().slice(0, 19).replace('T', ' ');
  const isWaiting = instance.waitingFor !== null && instance.state !== 'FAULT';
  const cause = isWaiting ? `waiting for ${instance.waitingFor}` : instance.cause;
  const commands = listCommandsOf(view.state, [name]).flatMap((own) => describeProgress(own, view.state.at) ?? []);
  const notes = [...describePriorityAdjustments(instance.trackers), ...describeHmacState(instance), ...commands];
  const why = [cause, ...notes].join('; ');
  const role = formatRole(instance, views);
  return [name, String(instance.vrid), director, role, String(instance.priority), since, held, why];
}

function formatHeldVips({ vips, virtualMac }: InstanceState): string {
  return [...vips, ...(virtualMac === undefined ? [] : [`(${virtualMac.interface}, ${virtualMac.mac})`])].join(' ');
}

/**
 * Formats the VRRP role of a director, such as `MASTER (handing over)` or `BACKUP (lame duck, 12 connections)`. A lame
 * duck is a previous MASTER that still serves its existing connections, which the new MASTER forwards to it. The text
 * shows the number of these connections.
 */
function formatRole(
  { name, state, handingOver, lameDuckUntil }: InstanceState,
  views: readonly DirectorView[],
): string {
  if (handingOver !== undefined) return `${state} (handing over)`;
  if (lameDuckUntil === undefined) return state;
  const relays = listReadStates(views)
    .flatMap((state) => state.relays ?? [])
    .filter((relay) => relay.instance === name);
  const count = relays.reduce((sum, { connections }) => sum + connections, 0);
  return `${state} (lame duck${relays.length === 0 ? '' : `, ${formatQuantity(count, 'connection')}`})`;
}

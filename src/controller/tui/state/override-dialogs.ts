/** The dialogs that block clients and that remove blocks, weight overrides and drains. Does no I/O. */

import { formatQuantity } from '../../../model/input-limits.ts';
import type { ConnectionReports } from '../data/connection-reports.ts';
import { describeOverride, type Override } from '../data/overrides.ts';
import { CANCEL, type Choice, type ClusterOperation, type Dialog, MAX_LINES } from './confirmation-dialogs.ts';

const BLOCK_DURATIONS = ['10m', '1h', '24h'];

export function createBlockDialog(connections: ConnectionReports | null, clients: readonly string[]): Dialog {
  const block = (label: string, duration: string | null): Choice => ({
    label,
    operation: { kind: 'block', clients, duration },
  });
  return {
    title: `Block ${clients.join(', ')}?`,
    lines: [
      ...clients.slice(0, MAX_LINES).map((client) => `${client}: ${formatClientConnections(connections, client)}`),
      '',
      'Every director drops the packets from this address to the balanced services, also those of open connections. ' +
        'If the address is a proxy or a NAT gateway, all users behind it are blocked.',
    ],
    choices: [
      CANCEL,
      ...BLOCK_DURATIONS.map((duration) => block(`For ${duration}`, duration)),
      block('Until unblock', null),
    ],
    chosen: 0,
  };
}

function formatClientConnections(connections: ConnectionReports | null, client: string): string {
  const counts = [...(connections?.reports ?? [])].map(([director, { groups }]) => {
    const count = groups.reduce((sum, group) => sum + (group.client === client ? group.connections : 0), 0);
    return `${formatQuantity(count, 'connection')} on ${director}`;
  });
  return counts.join(', ');
}

/** Returns null if one command cannot remove all of the overrides. */
export function createRemovalDialog(overrides: readonly Override[]): Dialog | null {
  const [first] = overrides;
  if (first === undefined) return null;
  const { kind, service } = first;
  if (overrides.some((other) => other.kind !== kind || other.service !== service)) return null;
  const targets = [...new Set(overrides.map(({ target }) => target))];
  const operation: ClusterOperation =
    kind === 'block'
      ? { kind: 'unblock', networks: targets }
      : { kind: kind === 'drain' ? 'undrain' : 'reset-weight', realservers: targets, service };
  const verb = { block: 'Unblock', drain: 'Undrain', weight: 'Reset the weight of' }[kind];
  const lines = overrides.map(
    (override) =>
      `${describeOverride(override)}; set by ${override.owner}${override.reason === null ? '' : `: ${override.reason}`}`,
  );
  return {
    title: `${verb} ${targets.join(', ')}?`,
    lines: [...new Set(lines)].slice(0, MAX_LINES),
    choices: [CANCEL, { label: kind === 'weight' ? 'Reset the weight' : verb, operation }],
    chosen: 0,
  };
}

/** The dialogs that block clients and that remove blocks, manual weights and drains. Does no I/O. */

import { formatQuantity } from '../../../model/input-limits.ts';
import { describeOverride, type Override } from '../data/overrides.ts';
import type { ClusterOperation, Dialog } from './cluster-operation.ts';
import { createDialog, MAX_LINES, type Offer } from './confirmation-dialogs.ts';
import type { Model } from './screen-model.ts';

const BLOCK_DURATIONS = ['10m', '1h', '24h', null];

export function createBlockDialog(model: Model, clients: readonly string[]): Dialog {
  const offers = BLOCK_DURATIONS.map(
    (duration): Offer => ({
      label: duration === null ? 'Until unblock' : `For ${duration}`,
      operation: { kind: 'block', clients, duration },
    }),
  );
  return createDialog(model, `Block ${clients.join(', ')}?`, offers, [
    ...clients
      .slice(0, MAX_LINES)
      .map((client) => `${client}: ${formatQuantity(countConnections(model, client), 'connection')}`),
    '',
    'Every director drops the packets from this address to the balanced services, also those of open connections. ' +
      'If the address is a proxy or a NAT gateway, all users behind it are blocked.',
  ]);
}

/** Connection sync copies the entries to all directors, so the largest count is the total. */
function countConnections({ connections }: Model, client: string): number {
  const counts = [...(connections?.reports.values() ?? [])].map(({ groups }) =>
    groups.reduce((sum, group) => sum + (group.client === client ? group.connections : 0), 0),
  );
  return Math.max(0, ...counts);
}

/** Returns null if one command cannot remove all of the overrides. */
export function createRemovalDialog(model: Model, overrides: readonly Override[]): Dialog | null {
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
  const offer = { label: kind === 'weight' ? 'Reset the weight' : verb, operation };
  return createDialog(model, `${verb} ${targets.join(', ')}?`, [offer], [...new Set(lines)].slice(0, MAX_LINES));
}

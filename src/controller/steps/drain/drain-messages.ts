/** The texts about a waiting drain that `drain`, `maintain` and the playbook module share. */
import { formatQuantity } from '../../../model/input-limits.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { formatNames } from '../../judge/verify/path-finding.ts';
import type { ServiceRule } from './drain-rule.ts';

interface Remaining {
  readonly connections: number | null;
  readonly clients: readonly string[];
  readonly rules: readonly ServiceRule[];
}

/** Returns a text such as `7 connections (192.0.2.7:50112, 192.0.2.9:41800, …)`. */
export function formatClients({ connections, clients }: Remaining): string {
  const count = connections ?? 0;
  const named = [...clients, ...(count > clients.length ? ['…'] : [])].join(', ');
  return `${formatConnectionCount(count)}${clients.length === 0 ? '' : ` (${named})`}`;
}

export function formatDrainProgress(
  { connections, rules }: Remaining,
  leftMs: number,
  notes: readonly string[],
): string {
  const sources = [
    ...(rules.some(({ rule }) => rule === 'sockets') ? ['its sockets'] : []),
    ...(rules.some(({ rule }) => rule === 'directors') || rules.length === 0 ? ["the directors' entries"] : []),
  ];
  const count = `${formatConnectionCount(connections ?? 0)} left in ${sources.join(' and ')}`;
  return [`draining (${formatAge(leftMs)} left): ${count}`, ...notes].join('; ');
}

/** Returns one sentence for each reason why the drain waits for the directors' entries. */
export function describeRules(realserver: string, rules: readonly ServiceRule[]): string[] {
  const slow = rules.filter(({ rule }) => rule === 'directors');
  return [...Map.groupBy(slow, ({ reason }) => reason)].map(
    ([reason, group]) =>
      `${realserver}: waiting for the directors' connection entries of ${formatNames(group.map(({ service }) => service))}, which can take minutes, because ${reason}`,
  );
}

interface Finished extends Remaining {
  readonly realserver: string;
  readonly outcome: string;
  readonly silent: number;
}

/** Returns a warning for each kind of connection that a finished drain has left behind. */
export function listDrainWarnings(result: Finished, silenceMs: number): string[] {
  const { realserver, outcome, silent } = result;
  if (outcome !== 'empty' && outcome !== 'continued') return [];
  return [
    ...(outcome === 'continued'
      ? [`${realserver}: the drain timed out; continuing with ${formatClients(result)} left`]
      : []),
    ...(silent > 0
      ? [
          `${realserver}: stopped waiting for ${formatConnectionCount(silent)} without a packet for ${formatAge(silenceMs)}`,
        ]
      : []),
  ];
}

export function formatConnectionCount(count: number, isEstimate = false): string {
  return `${isEstimate ? 'an estimated ' : ''}${formatQuantity(count, 'connection')}`;
}

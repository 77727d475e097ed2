/** Builds metric families from tables that have one row for each metric. */
import type { MetricFamily, Sample } from './prometheus-format.ts';

export type Row<T> = readonly [type: MetricFamily['type'], name: string, help: string, read: (item: T) => number];

export function buildTableFamilies<T>(
  rows: readonly Row<T>[],
  items: readonly { item: T; labels: Sample['labels'] }[],
): MetricFamily[] {
  return rows.map(([type, name, help, read]) => {
    const samples = items.map(({ item, labels }) => ({ labels, value: read(item) }));
    return { type, name, help, samples };
  });
}

export function gauge(name: string, help: string, samples: readonly Sample[]): MetricFamily {
  return { type: 'gauge', name, help, samples };
}

/**
 * Returns one series per possible state. The series of the current state has the value 1 and all other series have 0,
 * so a single query finds the current state.
 */
export function buildStateSamples<State extends string>(
  all: readonly State[],
  now: State,
  key: string,
  labels: Sample['labels'],
): Sample[] {
  return all.map((state) => ({ labels: { ...labels, [key]: state }, value: Number(state === now) }));
}

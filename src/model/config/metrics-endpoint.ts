/** Where an agent answers Prometheus: on the director's own address, never on a VIP, never on all of them. */
import type { Address } from '../address.ts';
import type { Config } from './config.ts';

export interface MetricsPlace {
  readonly address: Address;
  readonly port: number;
}

/** null: nothing listens. */
export function metricsPlace(
  { metrics, directors }: Pick<Config, 'metrics' | 'directors'>,
  self: string,
): MetricsPlace | null {
  // an agent may have been given its configuration by an lvsctl that did not know of metrics
  const { port = null, interface: on = null } = metrics ?? {};
  const dips = directors.find(({ name }) => name === self)?.dips ?? [];
  const dip = on === null ? dips.at(-1) : dips.find((one) => one.interface === on);
  return port === null || dip === undefined ? null : { address: dip.address, port };
}

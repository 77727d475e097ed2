/** Where an agent answers Prometheus: on the director's own address, never on a VIP, never on all of them. */
import type { Address } from '../address.ts';
import type { Config } from './config.ts';

export interface MetricsEndpoint {
  readonly address: Address;
  readonly port: number;
}

/** null: nothing listens. */
export function getMetricsEndpoint(
  { metrics, directors }: Pick<Config, 'metrics' | 'directors'>,
  self: string,
): MetricsEndpoint | null {
  // an agent may have been given its configuration by an lvsctl that did not know of metrics
  const { port = null, interface: interfaceName = null } = metrics ?? {};
  const dips = directors.find(({ name }) => name === self)?.dips ?? [];
  const dip = interfaceName === null ? dips.at(-1) : dips.find((candidate) => candidate.interface === interfaceName);
  return port === null || dip === undefined ? null : { address: dip.address, port };
}

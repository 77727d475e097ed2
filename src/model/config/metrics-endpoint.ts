/**
 * Selects the address on which an agent serves Prometheus metrics. It is always one of the director's own addresses
 * (`dip`), never a VIP or the wildcard address.
 */
import type { Address } from '../address.ts';
import type { Config } from './config.ts';

export interface MetricsEndpoint {
  readonly address: Address;
  readonly port: number;
}

/**
 * Returns the address and port on which the agent of director `self` serves metrics. Returns null if the agent should
 * not listen for metrics requests.
 */
export function getMetricsEndpoint(
  { metrics, directors }: Pick<Config, 'metrics' | 'directors'>,
  self: string,
): MetricsEndpoint | null {
  // `metrics` is missing if an older lvsctl without metrics support wrote the configuration.
  const { port = null, interface: interfaceName = null } = metrics ?? {};
  const dips = directors.find(({ name }) => name === self)?.dips ?? [];
  const dip = interfaceName === null ? dips.at(-1) : dips.find((candidate) => candidate.interface === interfaceName);
  return port === null || dip === undefined ? null : { address: dip.address, port };
}

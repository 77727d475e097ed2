/** Generates a topology and a director configuration of any size. */
import type { StoredConfig } from '../../../src/agent/config/config-schema.ts';
import { getSubjectPath, isEarlierRelease } from '../subject-path.ts';

const { loadTopology } = await import(getSubjectPath('src/model/config/load-topology.ts'));

export interface TopologySize {
  readonly services: number;
  /** Realservers per service. */
  readonly realservers: number;
  /** One check in YAML, or null for no check. */
  readonly check: string | null;
  /** Whether each service has its own realservers, so that no probes are shared. */
  readonly distinct: boolean;
  readonly interval?: string;
}

/** The text that turns on `suspect` in a check, as `lvsctl init` does. */
export const SUSPECT = isEarlierRelease() ? '' : ', suspect: true';

/** The address of the benchmark's director. */
export const DIP = '10.77.1.11';

/** @throws Error if the topology is invalid */
export function buildStoredConfig(size: TopologySize): StoredConfig {
  const loaded = loadTopology(renderTopology(size), '/topology.yaml');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems, null, 1));
  return { generation: 1, hash: 'bench', self: 'lb1', config: loaded.config };
}

export function renderTopology({ services, realservers, check, distinct, interval = '1s' }: TopologySize): string {
  const count = distinct ? services * realservers : realservers;
  const lines = (total: number, line: (index: number) => string) =>
    Array.from({ length: total }, (_, index) => line(index));
  const members = (service: number) =>
    lines(realservers, (index) => `rs${distinct ? service * realservers + index : index}`).join(', ');
  const checks = check === null ? '[]' : `[${check}]`;
  return [
    'cluster: bench',
    'directors:',
    `  lb1: { dip: { dummy0: ${DIP} } }`,
    '  lb2: { dip: { dummy0: 10.77.1.12 } }',
    'realservers:',
    ...lines(count, (index) => `  rs${index}: { rip: ${getRip(index)} }`),
    'vrrp:',
    '  public: { vrid: 51, interface: dummy0, vips: [10.77.1.100], prefer: [lb1, lb2], advert_interval: 100ms }',
    `check_defaults: { interval: ${interval}, timeout: 2s, retries: 2, retry_delay: 1s, warmup: ${interval} }`,
    ...(services === 0 ? [] : ['services:']),
    ...lines(
      services,
      (index) =>
        `  s${index}: { listen: '10.77.1.100:${getServicePort(index)}', mode: dr, scheduler: wlc, start: up, realservers: [${members(index)}], checks: ${checks} }`,
    ),
    '',
  ].join('\n');
}

/** Returns a loopback address, so that one local server can act as all realservers. */
export function getRip(index: number): string {
  return `127.1.${index >> 8}.${index & 255}`;
}

export function getServicePort(service: number): number {
  return 1_000 + service;
}

/** A small model of a cluster: what the operator's topology says, and which machines must therefore answer clients. */
import { stringify } from 'yaml';
import { getAddress } from '../../../vm-lab/hosts-and-addresses.ts';

export const WEB_MACHINES = ['web1', 'web2', 'web3'] as const;
export const MAIN_VIP = '10.77.1.100';
export const SECOND_VIP = '10.77.1.108';
/** The realservers' gateway in NAT mode. */
const GATEWAY_VIP = '10.77.1.1';

export type WebMachine = (typeof WEB_MACHINES)[number];
export type Mode = 'dr' | 'tun' | 'nat';

export interface TopologyModel {
  readonly instance: string;
  readonly mode: Mode;
  readonly checkPath: string;
  readonly realservers: readonly { readonly name: string; readonly machine: WebMachine; readonly weight: number }[];
  readonly services: readonly { readonly name: string; readonly vip: string }[];
}

export interface ClusterModel {
  readonly topology: TopologyModel;
  readonly drained: readonly WebMachine[];
  /** The topologies that were applied before the current one, oldest first. */
  readonly earlier: readonly TopologyModel[];
}

export const INITIAL_CLUSTER: ClusterModel = {
  topology: {
    instance: 'public',
    mode: 'dr',
    checkPath: '/index.html',
    realservers: [
      { name: 'web1', machine: 'web1', weight: 1 },
      { name: 'web2', machine: 'web2', weight: 1 },
    ],
    services: [{ name: 'http', vip: MAIN_VIP }],
  },
  drained: [],
  earlier: [],
};

export function listServingRealservers({ topology, drained }: ClusterModel) {
  return topology.realservers.filter(({ machine }) => !drained.includes(machine));
}

export function listVips({ services, mode }: TopologyModel) {
  return [...services.map(({ vip }) => vip), ...(mode === 'nat' ? [GATEWAY_VIP] : [])];
}

/** Returns the other name of a realserver, a service or an instance: `web1` and `web1-new` rename each other. */
export function toggleName(name: string) {
  return name.endsWith('-new') ? name.slice(0, -'-new'.length) : `${name}-new`;
}

/** The short timers keep each action short. */
export function renderTopology(topology: TopologyModel) {
  const { instance, mode, checkPath, realservers, services } = topology;
  const gateway = mode === 'nat' ? { gateway: GATEWAY_VIP } : {};
  return stringify({
    cluster: 'shop',
    directors: { lb1: { dip: { eth1: '10.77.1.11' } }, lb2: { dip: { eth1: '10.77.1.12' } } },
    realservers: Object.fromEntries(
      realservers.map(({ name, machine, weight }) => [name, { rip: getAddress(machine, 'front'), weight, ...gateway }]),
    ),
    vrrp: { [instance]: { vrid: 51, vips: listVips(topology), prefer: ['lb1', 'lb2'] } },
    ipvs: { timeouts: { tcp_fin: '3s' } },
    check_defaults: { interval: '2s', timeout: '2s', retries: 1, retry_delay: '1s' },
    services: Object.fromEntries(
      services.map(({ name, vip }) => [
        name,
        {
          listen: `${vip}:80`,
          mode,
          scheduler: 'wrr',
          drain: { timeout: '5s' },
          checks: [{ http: checkPath, status: 200 }],
        },
      ]),
    ),
  });
}

/**
 * Renders the benchmark cluster as an lvsctl topology and as an equivalent keepalived.conf: two directors, two
 * realservers and one service. NAT adds a second VRRP instance for the realservers' gateway, in a sync group with the
 * first. Both use the same timers, priorities, checks, gratuitous ARP and connection sync, and no preemption.
 */
import { getAddress, getInterfaceName } from '../../../vm-lab/hosts-and-addresses.ts';
import { computeMasterDownMs, type Director, PRIORITIES, type Setting } from './plan.ts';

export const VIP = '10.77.1.100';
export const SERVICE_URL = `http://${VIP}/`;
/** No service uses this port, so the director that holds the VIP refuses the connection. */
export const CLOSED_PORT_URL = `http://${VIP}:81/`;
/** The realservers' gateway in NAT. */
export const GATEWAY = '10.77.2.1';

export const REALSERVERS = ['web1', 'web2'] as const;
const DIRECTORS = ['lb1', 'lb2'] as const;

const CHECK = { intervalSeconds: 2, timeoutSeconds: 1, retries: 2, retryDelaySeconds: 1 };
const GARP = { count: 5, againAfterSeconds: 5, refreshSeconds: 60 };
const SYNC = { id: 51, maxlen: 64 };

/** In NAT mode, the realservers and connection sync use the back network. */
function getRealserverNetwork({ mode }: Setting): 'front' | 'back' {
  return mode === 'nat' ? 'back' : 'front';
}

export function renderTopology(setting: Setting): string {
  const { mode, advertMs } = setting;
  const net = getRealserverNetwork(setting);
  const dips = [...new Set(['front', net] as const)];
  const dip = (director: Director) =>
    dips.map((item) => `${getInterfaceName(item)}: ${getAddress(director, item)}`).join(', ');
  const gateway = mode === 'nat' ? `, gateway: ${GATEWAY}` : '';
  const advert = `advert_interval: ${advertMs}ms`;
  return [
    'cluster: bench',
    'directors:',
    ...DIRECTORS.map((director) => `  ${director}: { dip: { ${dip(director)} } }`),
    'realservers:',
    ...REALSERVERS.map((name) => `  ${name}: { rip: ${getAddress(name, net)}${gateway} }`),
    'vrrp:',
    `  outside: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2], ${advert} }`,
    ...(mode === 'nat'
      ? [
          `  inside: { vrid: 52, interface: eth2, vips: [${GATEWAY}], prefer: [lb1, lb2], ${advert} }`,
          'sync_groups: { both: [outside, inside] }',
        ]
      : []),
    `sync: { id: ${SYNC.id}, maxlen: ${SYNC.maxlen} }`,
    `check_defaults: { interval: ${CHECK.intervalSeconds}s, timeout: ${CHECK.timeoutSeconds}s, retries: ${CHECK.retries}, retry_delay: ${CHECK.retryDelaySeconds}s }`,
    'services:',
    `  web: { listen: '${VIP}:80', mode: ${mode}, scheduler: rr, checks: [{ http: /index.html, status: 200 }] }`,
    '',
  ].join('\n');
}

export interface KeepalivedOptions {
  /** @default the director's value in `PRIORITIES` */
  readonly priority?: number;
  /** Whether to preempt a MASTER with a lower priority. @default false */
  readonly preempts?: boolean;
}

/** `lvs_sync_daemon` names no VRRP instance, so both directors run both sync roles, as with lvs-agent. */
export function renderKeepalivedConfig(setting: Setting, director: Director, options: KeepalivedOptions = {}): string {
  const { mode } = setting;
  const net = getRealserverNetwork(setting);
  const kind = { dr: 'DR', nat: 'NAT', tun: 'TUN' }[mode];
  const instances = [
    renderVrrpInstance({ ...options, name: 'outside', vrid: 51, network: 'front', vip: VIP, setting, director }),
    ...(mode === 'nat'
      ? [
          renderVrrpInstance({
            ...options,
            name: 'inside',
            vrid: 52,
            network: 'back',
            vip: GATEWAY,
            setting,
            director,
          }),
          'vrrp_sync_group both { group { outside inside } }',
        ]
      : []),
  ];
  return `global_defs {
  router_id ${director}
  vrrp_version 3
  lvs_sync_daemon ${getInterfaceName(net)} id ${SYNC.id} ${setting.hasDefaultSync ? '' : `maxlen ${SYNC.maxlen}`}
}
${instances.map((text) => text.trimEnd()).join('\n')}
virtual_server ${VIP} 80 {
  delay_loop ${CHECK.intervalSeconds}
  lb_algo rr
  lb_kind ${kind}
  protocol TCP
${REALSERVERS.map((name) => renderRealServer(getAddress(name, net))).join('')}}
`;
}

interface InstanceOptions extends KeepalivedOptions {
  readonly name: string;
  readonly vrid: number;
  readonly network: 'front' | 'back';
  readonly vip: string;
  readonly setting: Setting;
  readonly director: Director;
}

function renderVrrpInstance(options: InstanceOptions): string {
  const { name, vrid, network, vip, setting, director, preempts = false } = options;
  const peer = DIRECTORS.find((candidate) => candidate !== director) ?? director;
  return `vrrp_instance ${name} {
  state BACKUP
  interface ${getInterfaceName(network)}
  virtual_router_id ${vrid}
  priority ${options.priority ?? PRIORITIES[director]}
  advert_int ${setting.advertMs / 1000}
  ${preempts ? '# preempts' : 'nopreempt'}
  garp_master_repeat ${GARP.count}
  garp_master_delay ${GARP.againAfterSeconds}
  garp_master_refresh ${GARP.refreshSeconds}
  unicast_src_ip ${getAddress(director, network)}
  unicast_peer { ${getAddress(peer, network)} }
  virtual_ipaddress { ${vip}/32 dev ${getInterfaceName(network)} }
}
`;
}

function renderRealServer(rip: string): string {
  return `  real_server ${rip} 80 {
    weight 1
    inhibit_on_failure
    HTTP_GET {
      url {
        path /index.html
        status_code 200
      }
      connect_timeout ${CHECK.timeoutSeconds}
      retry ${CHECK.retries}
      delay_before_retry ${CHECK.retryDelaySeconds}
    }
  }
`;
}

/** Returns how long a stall or disconnection lasts: long enough for the BACKUP to take over and serve for 2 s. */
export function getFaultDurationMs({ advertMs }: Setting): number {
  return computeMasterDownMs(advertMs) + 2000;
}

/** Writes the outline of a simulated cluster's topology, to which edits.ts adds the other keys. */
import { tmpdir } from 'node:os';
import { serializeConfigForHash } from '../../src/controller/host/desired/agent-config.ts';
import { sha256Hex } from '../../src/controller/load/load-cluster.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { GATEWAY, MACHINES, ROLE_PORT, ROUTED_VIP, ROUTED_VIP6, SECOND_VIP, VIP, VIP6 } from './site.ts';

export const DEFAULT_SETTINGS = {
  /** `vrrp`, `two-instances`, `sync-group` or `bgp`. */
  kind: 'vrrp',
  directors: 2,
  preempts: false,
  failsOpen: true,
  /** `on_quorum_loss: withdraw` */
  withdraws: false,
  usesMulticast: false,
  hasFastChecks: false,
  hasClients: true,
  /** Whether a resync takes more than a minute. */
  hasLargeTable: false,
  /** Whether the VIPs also need a program on the director, which a script and a process tracker watch. */
  hasProxy: false,
  hasServices: true,
  /** Whether web3 is a standby of `web`, and `api` follows a role that api1 and web3 can have. */
  hasPools: false,
  /** Whether each service has one writer: any realserver of `web`, and the one with the role in `api`. */
  hasWriters: false,
  /** Whether the realservers drain themselves. */
  hasSelfDrain: false,
  /** Whether `web` has an IPv6 VIP and IPv6 realservers. With `hasWriters`, `web4` is the same service for IPv4. */
  hasIpv6: false,
  /** See `editTopology`. */
  edits: [],
  /** Replaces the topology that the other settings give. */
  topology: undefined,
  /** The realserver that has the role. */
  primary: 'api1',
};

export const TOPOLOGY_FOLDER = tmpdir();

/**
 * Returns the configuration as lvsctl sends it.
 * @throws Error if the topology is invalid
 */
export function loadConfig(topology, generation = 1) {
  const text = serializeConfigForHash(storedConfig(JSON.stringify(topology)).config);
  return { generation, hash: sha256Hex(text), config: JSON.parse(text) };
}

export function buildTopology(settings) {
  const { kind, directors, failsOpen, hasFastChecks, hasProxy, hasServices, hasPools, hasIpv6 } = settings;
  const numbers = Array.from({ length: directors }, (_, index) => index + 1);
  const isNat = kind === 'sync-group';
  const [vip, vip6] = kind === 'bgp' ? [ROUTED_VIP, ROUTED_VIP6] : [VIP, VIP6];
  const toService = (listen, ...names) => ({
    listen: [listen],
    mode: isNat && !listen.startsWith('[') ? 'nat' : 'dr',
    realservers: names.map((name) => ({ name })),
    checks: [{ tcp: 80 }],
    ...(!failsOpen && { fail_open: false }),
  });
  const toRealserver = (name) => ({
    rip: MACHINES[name].slice(0, hasIpv6 ? 2 : 1),
    ...(isNat && { gateway: GATEWAY }),
  });
  const toDip = (n) => ({
    eth1: [`10.9.0.${n}`, ...(hasIpv6 ? [`fd09::${n}`] : [])],
    eth2: [`10.9.1.${n}`, ...(hasIpv6 ? [`fd09:1::${n}`] : [])],
  });
  const services = {
    web: toService(hasIpv6 ? `[${vip6}]:80` : `${vip}:80`, 'web1', 'web2', 'web3'),
    api: toService(`${kind === 'two-instances' ? SECOND_VIP : vip}:81`, 'api1'),
  };
  if (settings.hasWriters && hasIpv6) services.web4 = toService(`${vip}:80`, 'web1', 'web2', 'web3');
  if (hasPools) addRole(services.api);
  if (settings.hasWriters) for (const service of Object.values(services)) service.one_writer = true;
  else if (hasPools) addStandby(services.web);
  // The copy separates the objects that several places share, so that an edit changes only one of them.
  return JSON.parse(
    JSON.stringify({
      cluster: 'test',
      directors: Object.fromEntries(numbers.map((n) => [`lb${n}`, { dip: toDip(n) }])),
      realservers: Object.fromEntries(['web1', 'web2', 'web3', 'api1'].map((name) => [name, toRealserver(name)])),
      ...(hasFastChecks && {
        check_defaults: { interval: '2s', timeout: '500ms', retries: 1, retry_delay: '500ms', suspect: true },
      }),
      ...(hasServices && { services }),
      ...(settings.hasSelfDrain && { self_drain: { timeout: '40s' } }),
      ...(hasProxy && { scripts: { proxy: { run: ['/ask-proxy'] }, helper: { run: ['/ask-helper'] } } }),
      ...(kind === 'bgp' ? buildBgp(settings) : buildVrrp(settings, numbers)),
    }),
  );
}

function addStandby(web) {
  web.realservers[2].standby = true;
  web.fail_back = { after: '10s', connections: 'reset' };
}

function addRole(api) {
  api.realservers.push({ name: 'web3' });
  api.checks.push({ tcp: ROLE_PORT, role: true });
  api.on_fail = { action: 'reset' };
}

function buildVrrp({ kind, preempts, usesMulticast, hasProxy, hasIpv6 }, numbers) {
  const watched = [{ name: 'proxy', on_fail: 'hand_over' }];
  const prefer = numbers.map((number) => `lb${number}`);
  const shared = {
    prefer,
    preempt: preempts,
    ...(usesMulticast && { transport: 'multicast' }),
    ...(hasProxy && { track: { scripts: watched, processes: watched } }),
  };
  const vrrp = { public: { ...shared, vrid: 51, vips: [VIP], ...(hasIpv6 && { extra_vips: [VIP6] }) } };
  if (kind === 'two-instances') vrrp.second = { ...shared, vrid: 50, vips: [SECOND_VIP], prefer: prefer.toReversed() };
  if (kind !== 'sync-group') return { vrrp };
  vrrp.gateway = { ...shared, vrid: 50, interface: 'eth2', vips: [GATEWAY] };
  return { vrrp, sync_groups: { both: { members: ['public', 'gateway'] } } };
}

function buildBgp({ withdraws, hasProxy, hasIpv6 }) {
  const own = {
    vips: [ROUTED_VIP, ...(hasIpv6 ? [ROUTED_VIP6] : [])],
    ...(withdraws && { on_quorum_loss: 'withdraw' }),
    ...(hasProxy && { track: { scripts: ['proxy'], processes: [{ name: 'proxy' }] } }),
  };
  const peers = {
    router: { address: '10.9.0.254', asn: 64_512 },
    ...(hasIpv6 && { router6: { address: 'fd09::254', asn: 64_512 } }),
  };
  return { bgp: { asn: 64_513, peers, announce: { public: own } } };
}

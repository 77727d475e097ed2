/** Writes the topology of a simulated cluster, and reads it with the real loader. */
import { storedConfig } from '../agent/stored-config-fixture.ts';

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
};

export const REALSERVERS = { web1: '10.9.1.21', web2: '10.9.1.22', web3: '10.9.1.23', api1: '10.9.1.24' };
export const [VIP, SECOND_VIP, GATEWAY, ROUTED_VIP] = ['10.9.0.100', '10.9.0.101', '10.9.1.100', '10.9.9.100'];

export const [CLOSED_PORT, ROLE_PORT] = [8_080, 8_008];

const loaded = new Map();

/** Generation 1 has VRID 51. Each later one has another weight for web1, and the given VRID. */
export function loadConfig(settings, generation = 1, vrid = 51, hasTypo = false) {
  const text = JSON.stringify(buildTopology(settings, generation, vrid, hasTypo));
  const hash = `hash-${generation}${hasTypo ? '-typo' : ''}`;
  if (!loaded.has(text)) loaded.set(text, storedConfig(text, { generation, hash }));
  return loaded.get(text);
}

function buildTopology(settings, generation, vrid, hasTypo) {
  const { kind, directors, failsOpen, hasFastChecks, hasProxy, hasServices, hasPools } = settings;
  const numbers = Array.from({ length: directors }, (_, index) => index + 1);
  const [isNat, vip] = [kind === 'sync-group', kind === 'bgp' ? ROUTED_VIP : VIP];
  const service = {
    mode: isNat ? 'nat' : 'dr',
    checks: [{ tcp: hasTypo ? CLOSED_PORT : 80 }],
    ...(!failsOpen && { fail_open: false }),
  };
  const realservers = Object.entries(REALSERVERS).map(([name, rip]) => [
    name,
    { rip, weight: name === 'web1' ? generation : 1, ...(isNat && { gateway: GATEWAY }) },
  ]);
  const services = {
    web: { ...service, listen: `${vip}:80`, realservers: ['web1', 'web2', 'web3'] },
    api: { ...service, listen: `${kind === 'two-instances' ? SECOND_VIP : vip}:81`, realservers: ['api1'] },
  };
  if (hasPools) addRolesAndStandbys(services);
  return {
    cluster: 'test',
    directors: Object.fromEntries(
      numbers.map((n) => [`lb${n}`, { dip: { eth1: `10.9.0.${n}`, eth2: `10.9.1.${n}` } }]),
    ),
    realservers: Object.fromEntries(realservers),
    ...(hasFastChecks && {
      check_defaults: { interval: '2s', timeout: '500ms', retries: 1, retry_delay: '500ms', suspect: true },
    }),
    ...(hasServices && { services }),
    ...(hasProxy && { scripts: { proxy: { run: ['/ask-proxy'] } } }),
    ...(kind === 'bgp' ? buildBgp(settings) : buildVrrp(settings, numbers, vrid)),
  };
}

/** Flap damping is off, because it gives directors that saw different failures different check results for minutes. */
function addRolesAndStandbys({ web, api }) {
  const checks = web.checks.map((check) => ({ ...check, flap_damping: false }));
  const realservers = ['web1', 'web2', { name: 'web3', standby: true }];
  Object.assign(web, { checks, realservers, fail_back: { after: '10s', connections: 'reset' } });
  const role = { tcp: ROLE_PORT, role: true };
  Object.assign(api, { checks: [...checks, role], realservers: ['api1', 'web3'], on_fail: { action: 'reset' } });
}

function buildVrrp({ kind, preempts, usesMulticast, hasProxy }, numbers, vrid) {
  const watched = [{ name: 'proxy', on_fail: 'hand_over' }];
  const prefer = numbers.map((number) => `lb${number}`);
  const shared = {
    prefer,
    preempt: preempts,
    ...(usesMulticast && { transport: 'multicast' }),
    ...(hasProxy && { track: { scripts: watched, processes: watched } }),
  };
  const vrrp = { public: { ...shared, vrid, vips: [VIP] } };
  if (kind === 'two-instances') vrrp.second = { ...shared, vrid: 50, vips: [SECOND_VIP], prefer: prefer.toReversed() };
  if (kind !== 'sync-group') return { vrrp };
  vrrp.gateway = { ...shared, vrid: 50, interface: 'eth2', vips: [GATEWAY] };
  return { vrrp, sync_groups: { both: ['public', 'gateway'] } };
}

function buildBgp({ withdraws, hasProxy }) {
  const track = { scripts: ['proxy'], processes: ['proxy'] };
  const announce = {
    public: { vips: [ROUTED_VIP], ...(withdraws && { on_quorum_loss: 'withdraw' }), ...(hasProxy && { track }) },
  };
  return { bgp: { asn: 64_513, peers: { router: { address: '10.9.0.254', asn: 64_512 } }, announce } };
}

/** Tests which clients a drain waits for, with an in-memory director and realserver. */
import { describe, expect, it } from 'vitest';
import { drain } from '../../../../src/controller/steps/drain/drain.ts';
import { getDrainSettings } from '../../../../src/model/config/drain-settings.ts';
import { parseIptablesNat } from '../../../../src/model/firewall/iptables-nat-rules.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { buildDrainState } from './drain-state.ts';

const [VIP, RIP, CLIENT] = ['10.77.1.100', '10.77.1.21', '192.0.2.7'];
const MINUTE = 60_000;
const DR = { listen: `${VIP}:80`, mode: 'dr' };
const NAT = { listen: `${VIP}:8080`, mode: 'nat', realservers: [{ name: 'web1', port: 80 }, 'web2'] };
const LISTENING = { protocol: 'tcp', address: '0.0.0.0', port: 80 };
const FACTS = {
  isRoot: true,
  isLittleEndian: true,
  hasIpvsServices: false,
  addresses: [VIP, RIP],
  listening: [LISTENING],
  natTables: [],
};
const noLogin = () => Promise.reject(new Error('no route to host'));

/** An entry whose last packet passes at `lastPacketMs`. */
const entry = (more = {}) => ({
  protocol: 'tcp',
  client: CLIENT,
  clientPort: 50_000,
  virtual: VIP,
  virtualPort: 80,
  destination: RIP,
  state: 'ESTABLISHED',
  timeoutMs: 15 * MINUTE,
  lastPacketMs: 0,
  ...more,
});
const socket = (more = {}) => ({ address: VIP, port: 80, peer: CLIENT, peerPort: 50_000, untilMs: Infinity, ...more });

/**
 * Drains web1 in `drained`, and returns the result with the notes, the warnings and the progress. The director runs
 * `services` and `top`, and the operator's file has `topology`.
 */
async function runDrain({
  services = { http: DR },
  topology = services,
  drained = Object.keys(services),
  entries = [],
  sockets = [],
  facts = {},
  top = {},
  isWhole = true,
  isOldAgent = false,
  ...options
}) {
  const getGateway = (own) =>
    Object.values(own).some(({ mode, source_nat }) => mode === 'nat' && !source_nat) ? { gateway: '10.77.1.1' } : {};
  const resolve = (own, more = {}) =>
    storedConfig(
      JSON.stringify({
        cluster: 'test',
        directors: { lb1: { dip: { eth1: '10.77.1.11' }, vips: [VIP, '10.77.1.1'] } },
        realservers: { web1: { rip: RIP, ...getGateway(own) }, web2: { rip: '10.77.1.22', ...getGateway(own) } },
        services: own,
        ...more,
      }),
    ).config;
  const config = resolve(services, top);
  let nowMs = 0;
  const listEntries = () =>
    entries
      .map((item) => ({
        ...item,
        expiresInSeconds: item.renewed ?? (Math.min(item.lastPacketMs - nowMs, 0) + item.timeoutMs) / 1000,
      }))
      .filter(({ expiresInSeconds }) => expiresInSeconds > 0);
  const base = buildDrainState('lb1', { http: { web1: {} } });
  const [listed] = base.ipvs.services;
  const listServices = () =>
    config.services.flatMap(({ name, listen, mode, mark, externalMark, realservers, persistence }) =>
      (mark === null ? listen : [{ protocol: 'fwm', address: '', port: 0 }]).map((listener) => {
        const own = listEntries().filter(
          ({ protocol, virtualPort }) =>
            mark !== null || (protocol === listener.protocol && virtualPort === listener.port),
        );
        const counts = { weight: drained.includes(name) ? 0 : 1, inactive: own.length };
        const destination = {
          ...listed!.destinations[0],
          ...counts,
          forward: mode,
          port: realservers[0]!.port ?? listener.port,
        };
        const marked = !isOldAgent && mark !== null && !externalMark ? { listen } : {};
        return {
          ...listed,
          ...listener,
          ...marked,
          name,
          mark,
          persistenceMs: persistence?.timeoutMs ?? 0,
          destinations: [destination],
        };
      }),
    );
  const overrides = drained.map((service) => ({ realserver: 'web1', service, weight: 0, until: null }));
  const drainSettings = isOldAgent ? undefined : getDrainSettings(config);
  const lb1 = {
    state: async () => ({ ...base, drainSettings, overrides, ipvs: { ...base.ipvs, services: listServices() } }),
    entries: async () => ({ items: isWhole ? listEntries() : [], isWhole }),
  };
  const read = async () => ({
    items: sockets.filter(({ fromMs = 0, untilMs }) => fromMs <= nowMs && nowMs < untilMs),
    isWhole: true,
  });
  const [notes, progress] = [[], []];
  const { realservers, warnings } = await drain({
    config: resolve(topology),
    targets: [
      {
        realserver: 'web1',
        services: drained.filter((name) => name in topology),
        isWhole: drained.length === config.services.length,
      },
    ],
    requests: [],
    directors: new Map([['lb1', lb1]]),
    owner: 'ann',
    waitMs: 10 * MINUTE,
    onTimeout: null,
    openRealserver: async () => ({ facts: { ...FACTS, ...facts }, read, close: async () => {} }),
    note: (message) => notes.push(message),
    doing: (_host, what) => progress.push(what),
    stopping: () => false,
    time: {
      now: () => nowMs,
      pause: async (ms) => {
        nowMs += ms;
      },
    },
    ...options,
  });
  return { ...realservers[0]!, notes, warnings, progress };
}

describe('by the sockets', () => {
  it('ends one second after the last socket, although the entry of a vanished client remains', async () => {
    const result = await runDrain({ entries: [entry()], sockets: [socket({ untilMs: 5_000 })] });
    expect(result).toMatchObject({ outcome: 'empty', seconds: 6, notes: [], rules: [{ rule: 'sockets' }] });
    expect(result.progress[1]).toBe('draining (9m59s left): 1 connection left in its sockets');
  });

  it('waits for a silent connection that the application holds, also after its entry has expired', async () => {
    const result = await runDrain({ entries: [entry({ timeoutMs: MINUTE })], sockets: [socket()] });
    expect(result).toMatchObject({ outcome: 'timeout', seconds: 600, connections: 1, clients: ['192.0.2.7:50000'] });
  });

  it('waits for a handshake that was under way at the first reading', async () => {
    expect(await runDrain({ sockets: [socket({ fromMs: 500, untilMs: 9_000 })] })).toMatchObject({ seconds: 10 });
  });

  it('confirms an empty realserver even with a timeout of 0', async () => {
    expect(await runDrain({ waitMs: 0 })).toMatchObject({ outcome: 'empty' });
  });

  it.each([
    ["a director's probe", { peer: '10.77.1.11', peerPort: 61_823 }],
    ['a program on the realserver', { peer: VIP }],
    ["a client of the realserver's own address", { address: RIP }],
    ['a client of another port', { port: 22 }],
  ])('ignores %s', async (_title, more) => {
    expect(await runDrain({ sockets: [socket(more)] })).toMatchObject({ outcome: 'empty', seconds: 1 });
  });

  it.each([
    ['ignores a stalled handshake, as from a port scan', 'SYN_RECV', 1],
    ['waits for a complete handshake that the application defers', 'ESTABLISHED', 31],
  ])('%s', async (_title, state, seconds) => {
    const sockets = [socket({ isStalled: true, untilMs: 30_000 })];
    expect(await runDrain({ entries: [entry({ state })], sockets })).toMatchObject({ outcome: 'empty', seconds });
  });

  it('covers a port range', async () => {
    const services = { range: { ...DR, listen: `${VIP}:70-90` } };
    expect(await runDrain({ services, sockets: [socket({ port: 85, untilMs: 7_000 })] })).toMatchObject({ seconds: 8 });
  });

  it("waits on a port that the director marks, although the operator's topology lacks it", async () => {
    const result = await runDrain({
      services: { http: { ...DR, listen: [`${VIP}:80`, `${VIP}:443`], fwmark: 7 } },
      topology: { http: { ...DR, fwmark: 7 } },
      facts: { listening: [LISTENING, { ...LISTENING, port: 443 }] },
      sockets: [socket({ port: 443, untilMs: 7_000 })],
    });
    expect(result).toMatchObject({ outcome: 'empty', seconds: 8, notes: [] });
  });

  it('with NAT, waits only for clients that came through the drained service', async () => {
    const services = { http: NAT, other: { ...NAT, listen: `${VIP}:8081` } };
    const entries = [entry({ virtualPort: 8080 }), entry({ virtualPort: 8081, clientPort: 50_001 })];
    const sockets = [{ untilMs: 7_000 }, { peerPort: 50_001 }, { peer: '10.77.1.50', peerPort: 40_001 }].map((more) =>
      socket({ address: RIP, ...more }),
    );
    expect(await runDrain({ services, drained: ['http'], entries, sockets })).toMatchObject({
      outcome: 'empty',
      seconds: 8,
    });
    const unread = await runDrain({ services, drained: ['http'], entries, sockets, isWhole: false });
    expect(unread).toMatchObject({ outcome: 'timeout', connections: 2 });
  });

  it.each([
    ['in the topology', { ...NAT, source_nat: true }],
    ['only on the director', NAT],
  ])('with source NAT %s, waits for an idle connection from the director', async (_title, http) => {
    const sockets = [socket({ address: RIP, peer: '10.77.1.11', peerPort: 61_001, untilMs: 7 * MINUTE })];
    const services = { http: { ...NAT, source_nat: true } };
    const entries = [entry({ virtualPort: 8080 })];
    expect(await runDrain({ services, topology: { http }, entries, sockets })).toMatchObject({ seconds: 421 });
  });

  const [DIP, ROUTER] = ['10.77.1.11', '10.77.1.50'];
  it.each([
    ["waits for a client behind the operator's own masquerading", { peer: DIP, peerPort: 40_001 }, {}, 31],
    ['also if it has the port of a probe', { peer: DIP, peerPort: 61_001 }, {}, 31],
    ['also if it is half-closed', { peer: DIP }, { state: 'CLOSE_WAIT' }, 31],
    ['also if the application has half-closed it', { peer: DIP }, { state: 'FIN_WAIT' }, 31],
    ['also if it gets the address of a service', { peer: VIP, peerPort: 40_001 }, {}, 31],
    ["also if it gets the gateway's address", { peer: '10.77.1.1', peerPort: 40_001 }, {}, 31],
    ['also if a router translates its address', { peer: ROUTER }, {}, 31],
    ['does not take a direct client for a vanished one', { peer: ROUTER, peerPort: 40_001 }, {}, 1],
    ['does not take a health check for a closed connection', { peer: DIP }, { state: 'TIME_WAIT' }, 1],
    ['waits for a health check only while it lasts', { peer: DIP, untilMs: 2_000 }, { state: 'FIN_WAIT' }, 3],
    ['stops waiting for such a client when it is silent', { peer: DIP, untilMs: Infinity }, {}, 301],
  ])('with NAT, %s', async (_title, ofSocket, ofEntry, seconds) => {
    const result = await runDrain({
      services: { http: NAT },
      entries: [entry({ virtualPort: 8080, ...ofEntry })],
      sockets: [socket({ address: RIP, untilMs: 30_000, ...ofSocket })],
    });
    expect(result).toMatchObject({ outcome: 'empty', seconds, silent: seconds > 300 ? 1 : 0 });
  });

  it("waits for a service that the operator's topology lacks", async () => {
    const result = await runDrain({
      services: { http: DR, db: { ...NAT, listen: `${VIP}:5432` } },
      topology: { http: DR },
      entries: [entry({ virtualPort: 5432 })],
      sockets: [socket({ address: RIP, untilMs: 7_000 })],
    });
    expect(result).toMatchObject({ outcome: 'empty', seconds: 8, notes: [] });
  });

  it('needs no settings from an older agent for direct routing', async () => {
    const result = await runDrain({ isOldAgent: true, entries: [entry()], sockets: [socket({ untilMs: 5_000 })] });
    expect(result).toMatchObject({ outcome: 'empty', seconds: 6, notes: [] });
  });

  it('changes to the entries if the realserver stops answering', async () => {
    const logins = [async () => ({ facts: FACTS, read: noLogin, close: async () => {} }), noLogin];
    const result = await runDrain({ entries: [entry({ timeoutMs: MINUTE })], openRealserver: () => logins.shift()!() });
    expect(result).toMatchObject({ outcome: 'empty', seconds: 60, rules: [{ rule: 'directors' }] });
  });
});

describe("by the directors' entries", () => {
  const dnat = parseIptablesNat('iptables', [
    '-P PREROUTING ACCEPT',
    '-A PREROUTING -p tcp -m tcp --dport 80 -j DNAT --to-destination 172.17.0.2',
  ]);
  const nat = { ...NAT, listen: `${VIP}:80` };
  const sourceNat = { ...nat, source_nat: true };
  const waiting = { ...DR, persistence: '6m', drain: { persistent: 'wait' } };

  it.each([
    ['cannot log in to the host: no route to host', { openRealserver: noLogin }],
    ['is not root', { facts: { isRoot: false } }],
    ['big-endian', { facts: { isLittleEndian: false } }],
    ['does not have the address 10.77.1.100', { facts: { addresses: [RIP] } }],
    ['IPVS on the host', { facts: { hasIpvsServices: true } }],
    ['a NAT rule on the host', { facts: { natTables: dnat } }],
    ['no program on the host listens on 10.77.1.100:80', { facts: { listening: [{ ...LISTENING, address: RIP }] } }],
    ['persistent clients may return', { services: { http: waiting }, topology: { http: DR } }],
    ['FTP sends', { services: { http: { ...nat, ftp: true } }, topology: { http: nat } }],
    ['conn_reuse_mode', { top: { ipvs: { sysctl: { conn_reuse_mode: 0 } } } }],
    ['firewall mark', { services: { http: { mode: 'nat', fwmark: { mark: 5, external: true } } } }],
    ['on lb1 does not report', { services: { http: { ...DR, fwmark: 7 } }, isOldAgent: true }],
    ['on lb1 does not report', { services: { http: nat }, isOldAgent: true }],
    ['on lb1 does not report', { services: { http: { ...DR, persistence: '1m' } }, isOldAgent: true }],
    [
      'look like those of other',
      { services: { http: sourceNat, other: { ...sourceNat, listen: `${VIP}:81` } }, drained: ['http'] },
    ],
  ])('waits for a closed entry, and says once why: %s', async (reason, options) => {
    const result = await runDrain({ entries: [entry({ state: 'FIN_WAIT', timeoutMs: 2 * MINUTE })], ...options });
    expect(result).toMatchObject({ outcome: 'empty', seconds: 120, notes: [expect.stringContaining(reason)] });
  });

  it('waits for the UDP entries of a service, but not for its TCP entries', async () => {
    const services = { http: { ...DR, listen: [`${VIP}:80`, `${VIP}:80/udp`], fwmark: 'auto' } };
    const entries = [entry(), entry({ protocol: 'udp', state: 'UDP', timeoutMs: MINUTE })];
    const result = await runDrain({ services, entries });
    expect(result).toMatchObject({
      outcome: 'empty',
      seconds: 61,
      rules: [{ rule: 'sockets' }, { rule: 'directors' }],
    });
  });

  it.each([
    ['five minutes after its last packet', { lastPacketMs: MINUTE }, {}, { outcome: 'empty', seconds: 361, silent: 1 }],
    ['later if the drain may take longer', {}, { waitMs: 14 * MINUTE }, { outcome: 'empty', seconds: 421 }],
    ['when it expires, if that is before the timeout', {}, { waitMs: 16 * MINUTE }, { seconds: 900, silent: 0 }],
    ['not sooner if the drain timeout is short', {}, { waitMs: MINUTE }, { outcome: 'timeout' }],
    ['when a short IPVS timeout ends it', { timeoutMs: 7 * MINUTE }, {}, { outcome: 'empty', seconds: 420 }],
    ['never while it has packets', { lastPacketMs: Infinity }, {}, { outcome: 'timeout' }],
    ['never if the table is too large to read', {}, { isWhole: false }, { outcome: 'timeout', connections: 1 }],
    [
      "at once if it is a director's probe",
      { client: '10.77.1.11', clientPort: 61_823 },
      {},
      { seconds: 1, silent: 0 },
    ],
  ])('stops waiting for an open entry %s', async (_title, more, options, expected) => {
    expect(await runDrain({ entries: [entry(more)], openRealserver: noLogin, ...options })).toMatchObject(expected);
  });

  it('warns about the entries that it has stopped waiting for', async () => {
    const { warnings } = await runDrain({ entries: [entry()], openRealserver: noLogin });
    expect(warnings).toEqual(['web1: stopped waiting for 1 connection without a packet for 5m00s']);
  });

  it.each([
    ['a vanished client keeps', { renewed: 60 }, 361],
    ['another client has', { client: '192.0.2.8', timeoutMs: 8 * MINUTE }, 481],
  ])('waits for a persistence template that %s until its persistence has expired', async (_title, more, seconds) => {
    const entries = [entry(), entry({ clientPort: 0, state: 'ASSURED', ...more })];
    expect(await runDrain({ services: { http: waiting }, topology: { http: DR }, entries })).toMatchObject({
      outcome: 'empty',
      seconds,
    });
  });
});

describe('after the timeout', () => {
  const services = { http: { ...DR, drain: { on_timeout: 'continue' } }, db: { ...DR, listen: `${VIP}:5432` } };
  const facts = { listening: [LISTENING, { ...LISTENING, port: 5432 }] };

  it.each([
    ['continues if the busy service allows it', [80], null, 'continued'],
    ['stops if another service is busy too', [80, 5432], null, 'timeout'],
    ['continues on request', [80, 5432], 'continue', 'continued'],
    ['stops on request', [80], 'stop', 'timeout'],
  ])('%s', async (_title, ports, onTimeout, outcome) => {
    const result = await runDrain({
      services,
      facts,
      sockets: ports.map((port) => socket({ port })),
      onTimeout,
      waitMs: 3_000,
    });
    expect(result).toMatchObject({ outcome, connections: ports.length });
  });

  it('reports how many connections were left, and names five', async () => {
    const sockets = [1, 2, 3, 4, 5, 6, 7].map((peerPort) => socket({ peerPort }));
    const { warnings } = await runDrain({ sockets, onTimeout: 'continue', waitMs: 0 });
    expect(warnings).toEqual([
      expect.stringMatching(/continuing with 7 connections \((192\.0\.2\.7:\d, ){5}…\) left$/),
    ]);
  });
});

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { listClusterChanges } from '../../../../src/controller/judge/plan/cluster-changes.ts';
import { toCanonicalJson } from '../../../../src/model/config/canonical-json.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

const readSituation = (name) => readFileSync(new URL(`../../../lab/situations/${name}.yaml`, import.meta.url), 'utf8');
const BASE = readSituation('cluster/base');

function load(text) {
  const loaded = loadTopology(text, '/topology.yaml');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return loaded.config;
}

const compare = (before, after) =>
  listClusterChanges(load(before), load(after)).map(({ sign, what }) => `${sign} ${what}`);
const withServiceKey = (line) => `${BASE}    ${line}\n`;

describe("the cluster's changes", () => {
  it('name a removed realserver and a reverted weight', () => {
    expect(compare(readSituation('cluster/newer-copy'), BASE)).toEqual([
      '- realserver web3 (10.77.1.23; weight 1 in http)',
      '~ service http: web2 weight 3 -> 1',
      '! service http: web3 gets no new connections; its open connections are cut after 10m',
    ]);
  });

  it('are empty for the same configuration', () => {
    expect(listClusterChanges(loadExampleTopology('full'), loadExampleTopology('full'))).toEqual([]);
  });

  it('are empty for a stored configuration, whose fields are sorted', () => {
    const config = loadExampleTopology('full');
    expect(listClusterChanges(JSON.parse(toCanonicalJson(config)), config)).toEqual([]);
  });

  it.each([
    ['/index.html', '/healthz', '~ service http: check http /index.html -> /healthz'],
    ['status: 200', 'status: 200, timeout: 1500ms', '~ service http: check http timeout 2s -> 1500ms'],
    ['200 }]', '200 }, { tcp: 443 }]', '+ service http: check tcp 443'],
    ['scheduler: wrr', 'scheduler: wlc', '~ service http: scheduler wrr -> wlc'],
    ['vrid: 51', 'vrid: 51, advert_interval: 500ms', '~ vrrp public: advert_interval 1s -> 500ms'],
    ['cluster: shop', 'cluster: shop\nmetrics: { port: 9184 }', '~ metrics: port (not set) -> 9184'],
    ['cluster: shop', 'cluster: store', '~ cluster: shop -> store'],
    ['  http:', '  www:', '~ service http: renamed to www'],
    ['web2:', 'app2:', '~ realserver web2: renamed to app2'],
    ['public:', 'front:', '~ vrrp public: renamed to front'],
  ])('show %s becoming %s as one line without a warning', (from, to, line) => {
    expect(compare(BASE, BASE.replace(from, to))).toEqual([line]);
  });

  it('show a check that only one realserver has', () => {
    const own = withServiceKey('realservers: [web1, { name: web2, checks: [{ file: /run/up }] }]');
    expect(compare(BASE, own)).toEqual(['+ service http: web2 check file /run/up']);
  });

  it('show a field that an older release did not store', () => {
    const wanted = load(BASE);
    const running = { ...wanted, services: wanted.services.map(({ slowStartMs: _, ...service }) => service) };
    expect(listClusterChanges(running, wanted).map(({ what }) => what)).toEqual([
      'service http: slow_start (not set) -> 0s',
    ]);
  });

  it('name every value that changes', () => {
    const config = loadExampleTopology('full');
    // These values are the operator's own, follow from other values, or have no effect with the other settings.
    const exempt =
      /\.ssh\.|^\.inventory|\.family$|\.source$|\.kind$|perDirector\.\w+\.name$|speakers\.\d\.interface$|multicastGroup$|transmitFrom$|\.tunnel\.|shareGroup$|realservers\.\d\.address$/;
    const unnamed = listMutations(config, '').filter(
      ([path, mutated]) =>
        !exempt.test(path) &&
        !listClusterChanges(config, mutated).some((one) => one.sign !== '!' && one.path.length > 0),
    );
    expect(unnamed.map(([path]) => path)).toEqual([]);
  }, 120_000);

  it('are never empty for different configurations', () => {
    const reordered = withServiceKey('realservers: [web2, web1]');
    expect(compare(BASE, reordered)).toEqual(['~ the order of entries, or a setting that is not in use']);
  });

  it('show no secret, header value or webhook path', () => {
    const withTokens = (token) =>
      `${BASE.replace('status: 200', `headers: { authorization: ${token} }`)}alerts:
  webhook: { url: "https://hooks.example.com/${token}", headers: { x-key: ${token} } }\n`;
    expect(compare(withTokens('old'), withTokens('new'))).toEqual([
      '~ service http: check http headers.authorization changes',
      '~ alerts: webhook.url changes',
      '~ alerts: webhook.headers.x-key changes',
    ]);
    expect(compare(BASE, withTokens('t0ken')).join()).not.toContain('t0ken');
  });
});

/** Returns one copy of the value for each of its scalars, in which that scalar is different. */
function listMutations(value, path) {
  if (value === null) return [];
  if (typeof value === 'boolean') return [[path, !value]];
  if (typeof value === 'number') return [[path, value + 1]];
  if (typeof value === 'string') return [[path, /^[\d.]+$|::/.test(value) ? '203.0.113.9' : `x${value}`]];
  return Object.entries(value).flatMap(([key, child]) =>
    listMutations(child, `${path}.${key}`).map(([at, mutated]) => [
      at,
      Array.isArray(value) ? value.with(Number(key), mutated) : { ...value, [key]: mutated },
    ]),
  );
}

describe('a warning', () => {
  const sticky = withServiceKey('persistence: 5m');
  const hashed = BASE.replace('wrr', 'sh');
  it.each([
    ['a removed service', BASE, BASE.slice(0, BASE.indexOf('services:')), /:80 accepts no new .* cut after 10m/],
    ['a new port', BASE, BASE.replace('100:80', '100:8080'), /10.77.1.100:80 accepts no new connections/],
    ['a new VIP', BASE, BASE.replaceAll('.100', '.101'), /VIP 10.77.1.100 is removed: .* at once/],
    ['a new RIP', BASE, BASE.replace('1.22', '1.23'), /web2 at 10.77.1.22 gets no new .* cut after 10m/],
    ['a replaced machine', BASE, BASE.replace('1.12', '1.13'), /lb2: all its addresses .* \(10.77.1.12\) is not/],
    ['a short drain', BASE, withServiceKey('realservers: [web1]\n    drain: { timeout: 30s }'), /web2 .* after 30s/],
    ['weight 0', BASE, BASE.replace('1.22', '1.22, weight: 0'), /web2 gets no new connections \(weight 0\)/],
    ['a new mode', BASE, BASE.replace('mode: dr', 'mode: tun'), /from dr to tun: all open connections are cut/],
    ['a firewall mark', BASE, withServiceKey('fwmark: 7'), /the firewall mark changes/],
    ['the end of persistence', sticky, BASE, /persistence ends/],
    ['a new hash', hashed, hashed.replace('1.22', '1.22, weight: 2'), /the sh hash changes/],
    ['a director that leaves', BASE, readSituation('cluster/without-lb2'), /lb2 leaves; if it is MASTER/],
    ['preemption', BASE, BASE.replace('[lb1, lb2]', '[lb2, lb1], preempt: true'), /the VIPs move to lb2/],
    ['a shorter timeout', BASE, `${BASE}ipvs: { timeouts: { tcp: 1m } }\n`, /idle for 1m are cut/],
    ['the end of connection sync', BASE, `${BASE}sync: { enabled: false }\n`, /no longer survive/],
  ])('follows %s', (_name, before, after, warning) => {
    expect(compare(before, after).filter((line) => line.startsWith('!'))).toContainEqual(
      expect.stringMatching(warning),
    );
  });
});

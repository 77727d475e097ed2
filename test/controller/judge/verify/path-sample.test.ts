import { expect, it } from 'vitest';
import { requestProbes } from '../../../../src/controller/judge/verify/path-probe-requests.ts';
import { findAffectedPaths, samplePaths } from '../../../../src/controller/judge/verify/path-sample.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { renderLargeTopology } from '../../../lab/large-site/services.ts';

const TEXT = renderLargeTopology(100);
const before = storedConfig(TEXT).config;
const NEW_REALSERVER = TEXT.replace('realservers:\n', 'realservers:\n  r0: { rip: 10.77.1.30, managed: false }\n');

it.each([
  ['nothing', TEXT, [], 0],
  ['a scheduler', renderLargeTopology(100, 'rr'), ['lb1', 'lb2'], 16],
  ['a new service, with its hosts', renderLargeTopology(101), ['r1', 'r2'], 16],
  ['a new realserver', NEW_REALSERVER, ['r0'], 100],
  ['an address', TEXT.replace('10.77.1.31', '10.77.1.30'), [], 100],
  ['only the settings of a host', TEXT, ['r3'], 100],
  ['the VRRP instance', TEXT.replace('vrid: 51', 'vrid: 52'), [], 1600],
  ['the firewall', `${TEXT}firewall: manage\n`, [], 1600],
  ['the address of a director', TEXT.replace('10.77.1.12', '10.77.1.13'), [], 1600],
  ["a director's sysctl", TEXT, ['lb2'], 1600, ['lb2']],
  ["a scheduler and a realserver's sysctl", renderLargeTopology(100, 'rr'), ['lb1', 'r3'], 115, ['r3']],
])('tests every path that a change of %s affects, and a sample', (_what, text, hosts, affected, withSysctls = []) => {
  const { config } = storedConfig(text);
  const isAffected = findAffectedPaths(before, config, { all: new Set(hosts), withSysctls: new Set(withSysctls) });
  const { omitted, tested, total } = samplePaths(config.services, isAffected);
  const paths = config.services.flatMap((service) => service.realservers.map((own) => [service, own]));
  const wanted = paths.filter((path) => isAffected(...path));
  expect([wanted.length, tested, total]).toEqual([affected, Math.min(affected + 256, paths.length), paths.length]);
  expect(wanted.filter(([service, { name }]) => omitted.get(service.name)?.has(name))).toEqual([]);
});

it('samples all realservers equally, and omits nothing in a small cluster', () => {
  const { omitted } = samplePaths(before.services);
  const counts = before.realservers.map(({ name }) => [...omitted.values()].filter((set) => set.has(name)).length);
  expect(new Set(counts)).toEqual(new Set([100 - 16]));
  expect(samplePaths(before.services.slice(0, 16)).omitted.size).toBe(0);
});

/** Plays an agent that answers the listed paths. `getOutcome` gets the number of the request, and can return a status. */
async function request(getOutcome) {
  const sizes = [];
  const runScript = async ([{ commands }]) => {
    const { paths } = JSON.parse(commands[0].stdin.secret.split('\r\n\r\n')[1]);
    const outcome = getOutcome(sizes.length);
    const common = { rip: '', protocol: 'tcp', vip: '', port: 1, realserverPort: 1, outcome, detail: null };
    const probes = paths.flatMap(([service, names]) => names.map((realserver) => ({ service, realserver, ...common })));
    sizes.push(probes.length);
    return { steps: [{ stdout: `HTTP/1.1 ${outcome === 500 ? 500 : 200} X\r\n\r\n${JSON.stringify({ probes })}` }] };
  };
  const results = await requestProbes({ runScript }, storedConfig(renderLargeTopology(110)).config.services);
  expect(new Set(results.map((own) => `${own.service} ${own.realserver}`)).size).toBe(1760);
  return { sizes, skipped: results.filter(({ outcome }) => outcome === 'skipped').length };
}

it.each([
  ['all pass', () => 'passed', { sizes: [800, 800, 160], skipped: 0 }],
  ['none answers', () => 'timeout', { sizes: [800], skipped: 960 }],
  ['the second request fails', (at) => (at === 1 ? 500 : 'passed'), { sizes: [800, 800], skipped: 960 }],
])('has a result for every path if %s', async (_what, getOutcome, expected) => {
  expect(await request(getOutcome)).toEqual(expected);
});

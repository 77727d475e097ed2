import { expect, it } from 'vitest';
import { listIpvsSysctls } from '../../../src/model/config/connection-sync.ts';
import { storedConfig, webTopology } from '../../agent/stored-config-fixture.ts';

function resolveSyncSysctls(top: string, service = '') {
  const sysctls = listIpvsSysctls(storedConfig(webTopology({ ports: [80], top, service })).config);
  return [sysctls['net.ipv4.vs.sync_threshold'], sysctls['net.ipv4.vs.sync_refresh_period']];
}

it.each([
  ['', '0 0', '10'],
  ['sync: { threshold: [0, 0] }', '0 0', '10'],
  ['ipvs: { timeouts: { tcp: 30s } }', '0 0', '5'],
  ['ipvs: { timeouts: { tcp: 2h, udp: 5s } }', '0 0', '1'],
  ['ipvs: { timeouts: { tcp_fin: 1s } }', '0 0', '10'],
  ['ipvs: { sysctl: { sync_refresh_period: 200 } }', '0 0', '200'],
  ['sync: { threshold: [2, 50] }', '2 50', undefined],
  ['sync: { threshold: [0, 1] }\nipvs: { sysctl: { sync_refresh_period: 5 } }', '0 1', '5'],
  ['ipvs: { sysctl: { sync_refresh_period: 0 } }', '2 50', '0'],
])('resolves %j to threshold %s and refresh period %s', (top, threshold, period) => {
  expect(resolveSyncSysctls(top)).toEqual([threshold, period]);
});

it('refreshes a short persistence template before it expires', () => {
  expect(resolveSyncSysctls('', '    persistence: 12s\n')).toEqual(['0 0', '2']);
});

it('rejects settings that sync nothing', () => {
  expect(() => resolveSyncSysctls('sync: { threshold: [0, 0] }\nipvs: { sysctl: { sync_refresh_period: 0 } }')).toThrow(
    'no open connection is synced',
  );
  expect(() => resolveSyncSysctls('sync: { threshold: [3, 0] }')).toThrow('invalid sync threshold');
});

it('sets the refresh period before the threshold', () => {
  const keys = Object.keys(listIpvsSysctls(storedConfig(webTopology({ ports: [80] })).config));
  expect(keys.slice(-2)).toEqual(['net.ipv4.vs.sync_refresh_period', 'net.ipv4.vs.sync_threshold']);
});

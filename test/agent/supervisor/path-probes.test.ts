/** Tests `POST /v1/probe` through the whole agent. A fake connector stands in for the forwarding of IPVS. */
import { beforeEach, expect, it } from 'vitest';
import { destinationKey, serviceKey } from '../../../src/model/table/ipvs.ts';
import { runUntil } from '../../virtual-clock.ts';
import type { Realserver } from '../fake-kernel-agent.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { VirtualAgent } from '../virtual-agent.ts';

const ACCEPT_LOCAL = 'net.ipv4.conf.all.accept_local';
const RP_FILTER = 'net.ipv4.conf.eth1.rp_filter';

let agent: VirtualAgent;
/** The server that gets the ordinary checks, and the server that gets the requests for the VIP. */
let onRip: Realserver;
let onVip: Realserver;
let sysctlsWhileProbing: unknown;

beforeEach(async () => {
  agent = new VirtualAgent();
  [onRip, onVip] = [agent.realserver(1), agent.realserver(2)];
  agent.sysctls.values.set(ACCEPT_LOCAL, '0').set(RP_FILTER, '1');
  agent.web.route = ({ mark }) => {
    sysctlsWhileProbing = readSysctls();
    agent.ipvs.setCounters(`fwm ${mark}`, destinationKey({ address: '127.0.0.21', port: 0 }), { inactive: 1 });
    return { address: '127.0.0.22', port: onVip.port };
  };
  await agent.start();
  const topology = `
cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 }, vips: [10.77.1.100] } }
realservers: { web1: { rip: 127.0.0.21 } }
check_defaults: { interval: 1h, timeout: 1s, warmup: 10ms }
services:
  web: { listen: '10.77.1.100:${onRip.port}', mode: dr, checks: [{ http: / }] }
  log: { listen: 10.77.1.100:514/udp, mode: dr }
`;
  expect(await agent.request('PUT', '/v1/config', storedConfig(topology))).toMatchObject({ status: 200 });
  await runUntil(() => onRip.requests).toBe(1);
});

const readSysctls = () => [ACCEPT_LOCAL, RP_FILTER].map((name) => agent.sysctls.read(name));
const listServices = async () => (await agent.ipvs.read()).map(({ service }) => serviceKey(service.id));
const probe = async (services = ['web']) => (await agent.request('POST', '/v1/probe', { services })).json.probes;

it("sends the service's own check once to the VIP, and leaves no service, sysctl or event behind", async () => {
  const before = [await listServices(), agent.events.length];
  expect(await probe()).toMatchObject([{ service: 'web', realserver: 'web1', vip: '10.77.1.100', outcome: 'passed' }]);
  expect(onVip.requests).toBe(1);
  expect(sysctlsWhileProbing).toEqual(['1', '2']);
  expect(readSysctls()).toEqual(['0', '1']);
  expect(await listServices()).toEqual(before[0]);
  expect(agent.events.slice(before[1]).filter(({ message }) => message.includes('IPVS'))).toEqual([]);
});

it.each([
  ['fail', 'failed'],
  ['hang', 'timeout'],
])('tries three times if the server on the VIP does %s, and changes no health state', async (behaviour, outcome) => {
  onVip.behaviour = behaviour;
  expect(await probe()).toMatchObject([{ outcome }]);
  expect(onVip.requests).toBe(3);
  expect((await agent.state()).checks).toMatchObject([{ verdict: 'up' }]);
});

it('does not blame the path for an application that has just failed', async () => {
  onVip.behaviour = 'fail';
  onRip.behaviour = 'fail';
  expect(await probe()).toMatchObject([{ outcome: 'unhealthy', detail: expect.stringContaining('502') }]);
});

it('does not blame the path if the director cannot accept the answer', async () => {
  agent.sysctls.isReadOnly = true;
  onVip.behaviour = 'fail';
  expect(await probe()).toMatchObject([{ outcome: 'skipped', detail: expect.stringContaining('accept_local') }]);
});

it('reports a UDP listener without a check as skipped', async () => {
  expect(await probe(['log'])).toMatchObject([{ service: 'log', outcome: 'skipped' }]);
});

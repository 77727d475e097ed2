import { expect, it, vi } from 'vitest';
import { locateController } from '../../../../src/controller/commands/context/controller-location.ts';
import { testFromController } from '../../../../src/controller/judge/diagnose/test-from-controller.ts';
import { withSystem } from '../../../../src/controller/system.ts';
import { storedConfig, webTopology } from '../../../agent/stored-config-fixture.ts';

const { config } = storedConfig(webTopology({ ports: [80, 80] }));
const LAPTOP = { address: '192.168.1.5', mac: '3c:22:fb:00:00:01' };
const LAB_CLIENT = { address: '10.77.1.254', mac: '02:00:0a:4d:01:fe' };
const LAB = { proxyCommand: '/home/ops/.local/state/lvsctl/lab/default/proxy 10.77.0.11 22' };
const JUMP = { jumps: [{ name: 'bastion' }] };
const route = (name, change = {}) => ({ name, address: `${name}.example`, proxyCommand: null, jumps: [], ...change });

it.each([
  ['a direct login', [route('lb1')], LAPTOP, 'on-network'],
  ['a jump host', [route('lb1', JUMP)], LAPTOP, 'behind-proxy'],
  ['a jump host, with the same network at home', [route('lb1', JUMP)], { address: '10.77.1.5' }, 'behind-proxy'],
  ['a ProxyCommand', [route('lb1', { proxyCommand: 'ssh -W lb1:22 bastion' })], LAPTOP, 'behind-proxy'],
  ['a forwarded port', [route('lb1', { address: '127.0.0.1' })], LAPTOP, 'behind-proxy'],
  ['a forwarded port by name', [route('lb1', { address: 'localhost' })], LAPTOP, 'behind-proxy'],
  ['a direct login to only one director', [route('lb1', JUMP), route('lb2')], LAPTOP, 'on-network'],
  ['a direct login to only a realserver', [route('lb1', JUMP), route('web1')], LAPTOP, 'behind-proxy'],
  ['--limit with a realserver', [route('web1')], LAPTOP, 'on-network'],
  ['the director itself', [route('lb1', { isLocal: true })], { address: '10.77.1.11' }, 'on-network'],
  ['the lab, from outside', [route('lb1', LAB)], LAPTOP, 'outside-lab'],
  ['the lab, with the same network outside', [route('lb1', LAB)], { address: '10.77.1.254' }, 'outside-lab'],
  ['the lab, from its client', [route('lb1', LAB)], LAB_CLIENT, 'on-network'],
  ['no host that answers', [], LAPTOP, 'unknown'],
])('%s', (_title, routes, own, location) => {
  expect(locateController(config, routes, [own])).toBe(location);
});

it.each([
  ['on-network', 1, []],
  ['behind-proxy', 0, [expect.stringMatching(/did not connect to the VIPs, because .* through a jump host/)]],
  ['outside-lab', 0, [expect.stringMatching(/did not connect to the VIPs, because it is outside the lab/)]],
  ['unknown', 0, [expect.stringMatching(/did not connect to the VIPs, because it has reached no host/)]],
])('a controller that is %s makes %i connections, and says what it left out', async (location, count, messages) => {
  const tryConnect = vi.fn(async () => ({ error: null, isRefused: false }));
  const { unverified } = await withSystem({ tryConnect }, () => testFromController(config, location));
  expect(tryConnect).toHaveBeenCalledTimes(count);
  expect(unverified).toMatchObject(messages.map((message) => ({ message, severity: 'not-verified' })));
});

it("does not ask the machine's resolver for the names of a lab", async () => {
  const named = { ...config, services: [], dns: { 'www.lab.invalid': ['10.77.1.100'] } };
  expect(await testFromController(named, 'outside-lab')).toMatchObject({
    value: { names: {} },
    unverified: [{ message: 'this machine did not look up the DNS names, because it is outside the lab' }],
  });
});

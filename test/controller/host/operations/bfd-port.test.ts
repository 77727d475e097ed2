import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { listBfdPortWarnings, renewBfdPort } from '../../../../src/controller/host/operations/bfd-port.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { CONTEXT, freshFacts } from './host-facts-fixture.ts';

const KEY = 'net.ipv4.ip_local_port_range';
const [LB1] = buildDesiredHosts(loadExampleTopology('bgp'));

it('a director with BFD takes its ports from 49152, and none of the health checks', () => {
  expect(LB1.sysctls[KEY]).toBe('49152 60999');
  expect(buildDesiredHosts(loadExampleTopology('dr'))[0].sysctls).not.toHaveProperty([KEY]);
});

it.each([
  [40_000, ['down'], '49152 60999', true, /^$/],
  [40_000, ['up'], '49152 60999', false, /^$/],
  [50_000, ['down'], '49152 60999', false, /^$/],
  [40_000, ['up', 'down'], '49152 60999', false, /source port 40000.*lvsctl maintain lb1/],
  [40_000, ['down'], '1024 60999', false, /Remove net.ipv4.ip_local_port_range/],
])('with the port %d, the sessions %j and the range %s, a restart is %s', (port, states, range, restarts, warning) => {
  const sessions = states.map((bfd) => ({ isEstablished: true, bfd }));
  const facts = freshFacts({ routingDaemon: { bfdPorts: [port] }, agent: { state: { bgp: { sessions } } } });
  const desired = { ...LB1, sysctls: { [KEY]: range } };
  expect('commands' in renewBfdPort.decide(desired, facts, CONTEXT)).toBe(restarts);
  expect(messagesOf(listBfdPortWarnings(desired, facts)).join()).toMatch(warning);
});

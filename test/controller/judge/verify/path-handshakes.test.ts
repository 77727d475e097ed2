import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { rateFault } from '../../../../src/controller/judge/verify/path-finding.ts';
import { findStalledHandshakes } from '../../../../src/controller/judge/verify/path-handshakes.ts';
import { toKernelAddress } from '../../../../src/model/ipvs-connection.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { agentState } from '../../host/facts/agent-state-fixture.ts';

const config = loadExampleTopology('dr');

const [VIP, RIP] = ['10.77.1.100', '10.77.1.22'].map(toKernelAddress);

const entries = (count, state, expires, client = '198.51.100.7') =>
  Array.from(
    { length: count },
    () => `TCP ${toKernelAddress(client)} C000 ${VIP} 0050 ${RIP} 0050 ${state.padEnd(11)} ${expires}`,
  );

/** Runs the real script on the given table. */
async function judge(table, countsPastTraffic = true, state = agentState()) {
  const read = async (_host, fact, query) => {
    const script = fact
      .script(query)
      .replace('/proc/net/ip_vs_conn', '')
      .replace(/^sleep \d+; /, '');
    return fact.parse(
      execFileSync('sh', ['-c', `${script}; cat >/dev/null`], { input: table.join('\n'), encoding: 'utf8' }),
    );
  };
  const context = { director: 'lb1', config, services: config.services, state, countsPastTraffic };
  const problems = await findStalledHandshakes({ ...context, hosts: { read } });
  return problems.map(({ severity, realserver }) => `${severity} ${realserver}`);
}

it('fails if no handshake completes, however many did earlier', async () => {
  expect(await judge(entries(3, 'SYN_RECV', 30))).toEqual(['failure web2']);
  expect(
    await judge([...entries(9, 'SYN_RECV', 55), ...entries(500, 'TIME_WAIT', 100), ...entries(5, 'ESTABLISHED', 700)]),
  ).toEqual(['failure web2']);
});

it.each([
  ['ESTABLISHED', 898],
  ['FIN_WAIT', 118],
  ['TIME_WAIT', 118],
  ['CLOSE', 8],
])('only warns of a SYN flood beside a client in %s, even if the sample misses that client', async (state, expires) => {
  expect(await judge([...entries(5_000, 'SYN_RECV', 57), ...entries(1, state, expires)])).toEqual(['warning web2']);
});

it('takes the age of an entry from the timeouts in the kernel, which the topology need not set', async () => {
  const withTimeout = (seconds) =>
    agentState({ timeouts: { tcpMs: seconds * 1000, tcpFinMs: 120_000, udpMs: 300_000 } });
  const stalled = entries(9, 'SYN_RECV', 55);
  expect(await judge([...stalled, ...entries(1, 'ESTABLISHED', 7000)], true, withTimeout(7200))).toEqual([
    'failure web2',
  ]);
  expect(await judge([...stalled, ...entries(1, 'ESTABLISHED', 59)], true, withTimeout(60))).toEqual(['warning web2']);
});

it('does not count the handshakes of an outage from which the checks have recovered', async () => {
  const checks = [{ service: 'http', realserver: 'web2', verdict: 'up', since: agentState().at - 10_000 }];
  expect(await judge(entries(9, 'SYN_RECV', 45), true, agentState({ checks }))).toEqual(['warning web2']);
  expect(await judge(entries(9, 'SYN_RECV', 55), true, agentState({ checks }))).toEqual(['failure web2']);
});

it('after a change, fails only if handshakes keep failing', async () => {
  expect(await judge(entries(9, 'SYN_RECV', 54), false)).toEqual(['warning web2']);
  expect(await judge(entries(9, 'SYN_RECV', 58), false)).toEqual(['failure web2']);
});

it("ignores a few lost handshakes, new ones, and the directors' own probes", async () => {
  expect(await judge([...entries(5, 'SYN_RECV', 50), ...entries(100, 'ESTABLISHED', 899)])).toEqual([]);
  expect(await judge(entries(10, 'SYN_RECV', 59))).toEqual([]);
  expect(await judge(entries(10, 'SYN_RECV', 50, '10.77.1.12'))).toEqual([]);
});

it('rates the ports of one realserver separately', () => {
  const [service] = config.services;
  const realservers = [8081, 8082].map((port) => ({ ...service.realservers[0], port }));
  const checks = [{ service: service.name, realserver: realservers[0].name, port: 8081, verdict: 'down' }];
  const context = { config: { services: [{ ...service, realservers }] }, state: { overrides: [], checks } };
  expect(realservers.map((destination) => rateFault(context, service.name, destination))).toEqual([
    'warning',
    'failure',
  ]);
});

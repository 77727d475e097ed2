import { expect, it } from 'vitest';
import { parseConnectionLine, toKernelAddress } from '../../../src/model/ipvs-connection.ts';
import { tableLine } from '../resync/fixtures.ts';
import { createDirector, renderTopology, VIP, WEB1, WEB2 } from './director-fixture.ts';

const setUp = (source = VIP) => createDirector(renderTopology(`listen: ${VIP}:80, mode: nat, source_nat: ${source}`));
const connect = (host, port, more = {}) => ({ client: [`10.9.0.${host}`, port], origin: 'SYNC', ...more });
const toMapping = (connection, sourcePort, more = {}) => ({
  ...parseConnectionLine(tableLine(connection)),
  source: toKernelAddress(VIP),
  sourcePort,
  isReplied: true,
  isOpen: true,
  ...more,
});
const listPorts = ({ conntrack }) =>
  conntrack.entries.map(({ client, sourcePort }) => `${client.at(-1)}:${sourcePort}`).sort();
const listEnded = ({ closed }) => [...new Set(closed.ended.map(({ client }) => client.at(-1)))];

it("restores each connection with its client's port, or with the one that the MASTER has chosen", async () => {
  const director = setUp();
  for (const host of [1, 2]) director.table.add(connect(host, 4000));
  director.table.add(connect(3, 4000, { destination: [WEB2, 80] }));
  director.table.add(connect(4, 4001, { state: 'TIME_WAIT' }));
  director.mappings = [toMapping(connect(2, 4000), 77)];
  await director.run(3_000);
  expect(listPorts(director)).toEqual(['2:77']);
  expect(director.firewall.holdRules).toMatchObject(
    [WEB1, WEB2].map((source) => ({ source, destination: VIP, verdict: 'drop' })),
  );
  director.takeOver();
  await director.run(1_000);
  // The last sync message arrives late.
  director.table.add(connect(5, 4002));
  expect([director.sessions.takeover.state.isRunning, director.firewall.holdRules.length]).toEqual([true, 2]);
  await director.run(3_000);
  expect([listPorts(director), listEnded(director)]).toEqual([['1:4000', '2:77', '3:4000', '5:4002'], []]);
  expect(director.sessions.takeover.state).toEqual({ isRunning: false, restored: 3, lost: 0, problem: null });
  expect(director.firewall.holdRules).toEqual([]);
});

it('forgets a copy that the MASTER no longer has', async () => {
  const director = setUp();
  director.mappings = [toMapping(connect(1, 4000), 77), toMapping(connect(2, 4000), 78)];
  await director.run(3_000);
  expect(listPorts(director)).toEqual(['1:77', '2:78']);
  director.mappings = [toMapping(connect(1, 4000), 79)];
  await director.run(3_000);
  expect(listPorts(director)).toEqual(['1:79']);
});

it('resets the connections whose port is uncertain or in use, and frees the port of a closed one', async () => {
  const director = setUp();
  director.peer.testsSync = undefined;
  for (const [host, port] of [
    [1, 4000],
    [2, 4000],
    [3, 4001],
    [4, 4002],
  ])
    director.table.add(connect(host, port));
  director.conntrack.entries = [
    toMapping(connect(8, 4001), 4001),
    toMapping(connect(9, 4002), 4002, { isOpen: false }),
  ];
  director.takeOver();
  await director.run(1_000);
  expect([listPorts(director), listEnded(director)]).toEqual([
    ['4:4002', '8:4001'],
    ['1', '2', '3'],
  ]);
});

it("resets the inherited connections whose source was the old MASTER's address", async () => {
  const director = setUp(true);
  for (const host of [1, 2, 3]) director.table.add(connect(host, 4000 + host));
  director.table.add(connect(4, 4004, { state: 'CLOSE' }));
  director.table.add({ client: ['10.77.1.12', 61_000] });
  director.conntrack.entries = [
    toMapping(connect(2, 4002), 4002, { isReplied: false }),
    toMapping(connect(3, 4003), 4003),
  ];
  await director.run(1_000);
  expect([listEnded(director), director.firewall.holdRules]).toEqual([[], []]);
  director.takeOver();
  await director.run(1_000);
  expect(listEnded(director)).toEqual(['1', '2', '4']);
});

it('keeps holding the replies while the kernel refuses, and tries again', async () => {
  const director = setUp();
  const { list } = director.conntrack;
  director.table.add(connect(1, 4000));
  await director.run(1_000);
  director.conntrack.list = () => Promise.reject(new Error('no module'));
  director.takeOver();
  await director.run(12_000);
  expect([director.sessions.alarms, director.firewall.holdRules.length]).toEqual([
    [expect.stringMatching(/hang: no module/)],
    2,
  ]);
  director.conntrack.list = list;
  await director.run(14_000);
  expect([director.sessions.alarms, listPorts(director), director.firewall.holdRules]).toEqual([[], ['1:4000'], []]);
});

it('resets a connection that began before the service got its VIP, and offers only the exceptions', async () => {
  const director = setUp();
  for (const host of [1, 2, 3]) director.table.add(connect(host, 4000 + host));
  director.mappings = [
    toMapping(connect(1, 4001), 4001, { source: toKernelAddress('10.77.1.11') }),
    toMapping(connect(2, 4002), 77),
  ];
  director.takeOver();
  await director.run(1_000);
  expect([listEnded(director), listPorts(director)]).toEqual([['1'], ['1:4001', '2:77', '3:4003']]);
  expect(await director.sessions.mappings.list()).toEqual(director.mappings);
});

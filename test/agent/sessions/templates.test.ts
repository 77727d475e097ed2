import { describe, expect, it } from 'vitest';
import { encodeSyncMessages, SYNC_FLAGS } from '../../../src/agent/wire/ipvs-sync.ts';
import { parseConnectionLine, parseKernelAddress } from '../../../src/model/ipvs-connection.ts';
import { tableLine } from '../resync/fixtures.ts';
import { createDirector, renderTopology, VIP, WEB1, WEB2 } from './director-fixture.ts';

const toTemplate = (realserver) => ({ client: ['10.9.0.0', 0], destination: [realserver, 80], state: 'ASSURED' });

/** lb2 has a template for the clients of 10.9.0.0/24. */
function setUp(realserver, options) {
  const director = createDirector(
    renderTopology(`listen: ${VIP}:80, mode: dr, persistence: { timeout: 10m, netmask: 24 }`, options),
  );
  director.table.add(toTemplate(realserver));
  const list = () => [...director.table.entries.values()];
  return Object.assign(director, {
    list,
    hold: (fields) => director.table.add({ client: ['10.9.0.7', 40_000], destination: [realserver, 80], ...fields }),
    hearTemplate(heard) {
      const entry = {
        ...parseConnectionLine(tableLine(toTemplate(heard))),
        flags: SYNC_FLAGS.template,
        state: 1,
        mark: 0,
      };
      director.hear(encodeSyncMessages(director.stored.config.sync.id, [{ ...entry, timeoutSeconds: 600 }])[0]);
    },
    readTemplate: () => parseKernelAddress(list().find(({ clientPort }) => clientPort === 0).destination),
  });
}

describe('a BACKUP', () => {
  it("takes the realserver of the MASTER's template, also if a refresh cancels the first expiry", async () => {
    const director = setUp(WEB1);
    director.hearTemplate(WEB2);
    await director.run(500);
    director.hearTemplate(WEB2);
    await director.run(6_000);
    expect([director.readTemplate(), director.sessions.alarms]).toEqual([WEB2, []]);
    expect(director.events).toEqual(['persistent clients that another director has moved: 1']);
  });

  it('keeps the connections that held the old template', async () => {
    const director = setUp(WEB1);
    director.hold();
    director.hold({ client: ['10.9.0.8', 40_000], state: 'FIN_WAIT' });
    director.hearTemplate(WEB2);
    await director.run(2_000);
    const connections = director.list().filter(({ clientPort }) => clientPort > 0);
    expect(connections.map(({ destination, state }) => [parseKernelAddress(destination), state])).toEqual([
      [WEB1, 'ESTABLISHED'],
      [WEB1, 'FIN_WAIT'],
    ]);
    expect(director.readTemplate()).toBe(WEB2);
  });

  it('finishes after a takeover, and then ignores the old MASTER', async () => {
    const director = setUp(WEB1);
    director.hearTemplate(WEB2);
    director.takeOver();
    await director.run(5_000);
    director.hearTemplate(WEB1);
    await director.run(5_000);
    expect(director.readTemplate()).toBe(WEB2);
  });

  it('raises an alarm if the template never expires', async () => {
    const director = setUp(WEB1);
    for (let count = 0; count < 100; count++) {
      director.hearTemplate(WEB2);
      await director.run(500);
    }
    expect(director.sessions.alarms).toEqual([
      expect.stringMatching(/can change its realserver.*longer `persistence`/),
    ]);
  });
});

it.each([
  { own: WEB1, isUsed: false, drained: null, result: WEB2 },
  { own: WEB1, isUsed: true, drained: WEB1, result: WEB2 },
  { own: WEB2, isUsed: false, drained: WEB1, result: WEB2 },
  { own: WEB1, isUsed: true, drained: null, result: WEB1 },
  { own: WEB2, isUsed: true, drained: null, result: WEB1 },
])('active directors agree on one realserver: %o', async ({ own, isUsed, drained, result }) => {
  const director = setUp(own, { vips: `external_vips: [${VIP}]` });
  if (isUsed) director.hold();
  if (drained) director.weights[drained] = 0;
  director.hearTemplate(own === WEB1 ? WEB2 : WEB1);
  await director.run(3_000);
  expect(director.readTemplate()).toBe(result);
});

it.each([WEB1, WEB2])('active directors do not return a client to a realserver that was away: own %s', async (own) => {
  const director = setUp(own, { vips: `external_vips: [${VIP}]` });
  director.hold();
  director.weights[WEB1] = 0;
  await director.run(4_000);
  director.weights[WEB1] = 1;
  director.hearTemplate(own === WEB1 ? WEB2 : WEB1);
  await director.run(3_000);
  expect(director.readTemplate()).toBe(WEB2);
});

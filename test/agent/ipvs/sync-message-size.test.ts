import { expect, it } from 'vitest';
import { chooseMessageSize, isBusy } from '../../../src/agent/ipvs/sync-message-size.ts';
import { loadExampleTopology } from '../../controller/host/desired/example-topologies.ts';

const dr = loadExampleTopology('dr');
const withSync = (sync) => ({ ...dr, sync: { ...dr.sync, ...sync } });
const load = (active, connections, inPackets, more = {}) => ({
  table: [{ destinations: [{ active, rates: { connections, inPackets } }] }],
  peersAcceptLarge: true,
  ...more,
});
const BUSY = [0, 1000, 10_000];

it.each([
  ['a quiet director', dr, load(100, 10, 100_000), 64, 64],
  ['many new connections', dr, load(...BUSY), 64, 1232],
  ['many long connections with traffic', dr, load(20_000, 0, 5000), 64, 1232],
  ['many idle connections', dr, load(1_000_000, 0, 10), 64, 64],
  ['less traffic after a busy time', dr, load(1, 1, 5), 1232, 1232],
  ['no traffic after a busy time', dr, load(1000, 0, 0), 1232, 64],
  ['the BACKUP of a busy MASTER', dr, load(1000, 0, 0, { isPeerBusy: true }), 64, 1232],
  ['a new MASTER before it has counted traffic', dr, load(1000, 0, 0, { isPeerBusy: true }), 1232, 1232],
  ['a NAT service', loadExampleTopology('nat'), load(...BUSY), 1232, 64],
  ['a peer of release 0.1.0', dr, load(...BUSY, { peersAcceptLarge: false }), 1232, 64],
  ['an unheard peer', dr, load(...BUSY, { peersAcceptLarge: undefined }), 64, 64],
  ['an unheard peer after a restart of the agent', dr, load(...BUSY, { peersAcceptLarge: undefined }), 1232, 1232],
  ['unmanaged peers', withSync({ unmanagedPeers: true }), load(...BUSY), 64, 64],
  ['another size in the topology', withSync({ maxlen: 128 }), load(...BUSY), 128, 128],
])('chooses the size of sync messages for %s', (_what, config, syncLoad, running, expected) => {
  expect(chooseMessageSize(config, syncLoad, running)).toBe(expected);
});

it('is busy only with large messages and traffic of its own', () => {
  const idle = load(1000, 0, 0, { isPeerBusy: true });
  expect([isBusy(load(1, 1, 5), 1232), isBusy(load(1, 1, 5), 64), isBusy(idle, 1232)]).toEqual([true, false, false]);
});

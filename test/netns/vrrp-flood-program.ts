/**
 * Usage: `node vrrp-flood-program.ts SOURCE TARGET`. Sends a fixed sequence of 40,000 VRRP packets that TARGET must
 * reject, half of them by multicast.
 */
import { systemClock as clock } from '../../src/agent/kernel/clock.ts';
import { openVrrpNetwork } from '../../src/agent/kernel/raw-vrrp-socket.ts';
import { loadRawio } from '../../src/agent/kernel/rawio.ts';
import { openAddresses } from '../../src/agent/kernel/rtnetlink-addresses.ts';
import type { Address } from '../../src/model/address.ts';
import { instanceSetup } from '../agent/vrrp/protocol/config-fixtures.ts';
import { fuzzPacket } from '../agent/vrrp/protocol/fuzz-packets.ts';
import { isValidPacket } from '../agent/vrrp/protocol/reference-validator.ts';
import { seededRandom } from '../agent/vrrp/protocol/seeded-random.ts';

const [source, target] = process.argv.slice(2) as Address[];
if (source === undefined || target === undefined) throw new Error('usage: vrrp-flood-program.ts SOURCE TARGET');

const rawio = loadRawio();
const addresses = openAddresses(rawio);
const setup = instanceSetup({ source: target, neighbours: [source] });
const { group } = setup;
const socket = openVrrpNetwork({ rawio, addresses, clock }).open(
  { interface: 'eth1', family: 4, source, transport: 'multicast', group },
  { onPacket: () => undefined, onError: ({ message }) => console.error(message) },
);

const random = seededRandom(7);
for (let count = 0; count < 40_000;) {
  const { payload } = fuzzPacket({ name: 'version 3', setup, peer: source }, random);
  const destination = count % 2 === 0 ? group : target;
  if (isValidPacket(setup, { payload, source, destination, ttl: 255 })) continue;
  socket.send(payload, destination);
  count++;
}
process.exit(0);

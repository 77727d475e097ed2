import { expect, it } from 'vitest';
import { AhAuthenticator } from '../../../../src/agent/vrrp/process/ah-authenticator.ts';
import { MasterRecordStore } from '../../../../src/agent/vrrp/process/master-record-store.ts';
import { encodeAhPacket } from '../../../../src/agent/wire/vrrp-ah.ts';
import { instanceSetup } from '../protocol/config-fixtures.ts';

const SETUP = instanceSetup({ version: 2, password: 's3cret', usesAh: true });
const ENDPOINTS = { source: '10.9.0.1', destination: '224.0.0.18' };
const NOW_MS = Date.UTC(2027, 0, 1);

const createRouter = (wallMs = NOW_MS, store = new MasterRecordStore()) =>
  new AhAuthenticator({ wall: () => wallMs }, store);

function send(router: AhAuthenticator, setup = SETUP, edit = (_packet: Uint8Array) => {}) {
  const packet = encodeAhPacket(Uint8Array.of(0x21, 51, 100, 0), ENDPOINTS, router.createSigner(setup));
  edit(packet);
  return { ipHeader: packet.subarray(0, 20), payload: packet.subarray(20) };
}

it('drops a replayed packet, and continues the sequence of the last MASTER', () => {
  const [a, b] = [createRouter(), createRouter(0)];
  const packet = send(a);
  expect([b.verify(packet, SETUP), b.verify(packet, SETUP)]).toEqual([undefined, 'ah-replayed']);
  expect(a.verify(send(b), SETUP)).toBeUndefined();
});

it('does not advance the sequence for a packet with a wrong password or without AH', () => {
  const receiver = createRouter();
  expect(receiver.verify(send(createRouter(2 * NOW_MS), { ...SETUP, password: 'other' }), SETUP)).toBe('password');
  expect(receiver.verify({ payload: new Uint8Array(24) }, SETUP)).toBe('authentication-type');
  expect(receiver.verify(send(createRouter()), SETUP)).toBeUndefined();
});

it('accepts a lower TTL only with unicast', () => {
  const route = (packet: Uint8Array) => void packet.set([254], 8);
  const setups = [SETUP, { ...SETUP, transport: 'unicast' }];
  expect(setups.map((setup) => createRouter().verify(send(createRouter(), setup, route), setup))).toEqual([
    'password',
    undefined,
  ]);
});

it('is accepted by a peer that stayed up, after a restart and after a reboot', () => {
  const [peer, store] = [createRouter(), new MasterRecordStore()];
  for (let restarts = 0; restarts < 5; restarts++)
    expect(peer.verify(send(createRouter(NOW_MS, store)), SETUP)).toBeUndefined();
  expect(peer.verify(send(createRouter(NOW_MS + 10_000)), SETUP)).toBeUndefined();
});

it('accepts a new sequence that the peers started while the process was down', () => {
  const store = new MasterRecordStore();
  send(createRouter(NOW_MS, store));
  expect(createRouter(NOW_MS, store).verify(send(createRouter(0)), SETUP)).toBeUndefined();
});

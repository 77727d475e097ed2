import { expect, it, vi } from 'vitest';
import { IPPROTO_IPV6, IPV6_CHECKSUM, IPV6_MULTICAST_ALL } from '../../../src/agent/kernel/linux-abi.ts';
import { openVrrpNetwork } from '../../../src/agent/kernel/raw-vrrp-socket.ts';
import { address } from '../vrrp/protocol/config-fixtures.ts';
import { FakeAddresses } from './fakes/fake-addresses.ts';
import { FakeClock } from './fakes/fake-clock.ts';

const ENOPROTOOPT = 92;

/** Opens an IPv6 socket on a kernel that does not know one socket option. */
async function openWithout(option: number) {
  const clock = new FakeClock(0);
  const rawio = {
    ifIndex: () => 2,
    socket: vi.fn(() => 7),
    setsockopt: (_fd, level, name) => (level === IPPROTO_IPV6 && name === option ? -ENOPROTOOPT : 0),
    poll: () => ({}),
    sendmsg: () => 1,
    pollStop: () => {},
    close: () => {},
  };
  const onOpenProblem = vi.fn();
  const socket = openVrrpNetwork({ rawio, clock, addresses: new FakeAddresses(clock) }).open(
    { interface: 'eth1', family: 6, source: address('fe80::1'), transport: 'multicast', group: address('ff02::12') },
    { onPacket: () => {}, onError: () => {}, onOpenProblem },
  );
  await Promise.resolve();
  return { socket, clock, rawio, onOpenProblem };
}

it('opens the socket on Linux 4.19, which has no IPV6_MULTICAST_ALL', async () => {
  const { socket, onOpenProblem } = await openWithout(IPV6_MULTICAST_ALL);
  expect(socket.send(new Uint8Array(8), address('ff02::12'))).toBeUndefined();
  expect(onOpenProblem).not.toHaveBeenCalled();
});

it('reports a required option that fails, and retries until the socket is closed', async () => {
  const { socket, clock, rawio, onOpenProblem } = await openWithout(IPV6_CHECKSUM);
  expect(onOpenProblem.mock.calls).toMatchObject([[{ code: 'ENOPROTOOPT' }]]);
  clock.advance(2_000);
  socket.close();
  clock.advance(2_000);
  expect(rawio.socket).toHaveBeenCalledTimes(3);
});

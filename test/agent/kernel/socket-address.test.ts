import { expect, it } from 'vitest';
import { borrowInetSockaddr, encodeInetSockaddr } from '../../../src/agent/kernel/socket-address.ts';

it('a borrowed socket address keeps nothing of the one before', () => {
  for (const [address, port] of [
    ['255.255.255.255', 65_535],
    ['2001:db8:ffff::ffff', 443],
    ['10.0.0.1', 0],
    ['::1', 80],
  ])
    expect(borrowInetSockaddr(address, port)).toEqual(encodeInetSockaddr(address, port, 0));
});

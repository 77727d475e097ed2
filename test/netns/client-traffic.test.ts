import { expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

it('sees the packets and the open connections of a VIP without services', async () => {
  const connections = [false, true, false];
  expect(await runInNamespace('client-traffic-program.ts')).toEqual({
    sockets: [2, 0],
    missing: null,
    '10.0.0.100': { first: ['10.0.0.1', '10.0.0.100'], connections },
    'fd00::100': { first: ['fd00::1', 'fd00::100'], connections },
  });
});

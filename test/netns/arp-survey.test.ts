import { expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

it('lists every host that answers ARP for a VIP', async () => {
  expect(await runInNamespace('arp-survey-program.ts')).toEqual({
    unsuppressed: ['10.0.0.100 02:00:00:00:00:01', '10.0.0.100 02:00:00:00:00:02'],
    suppressed: ['10.0.0.100 02:00:00:00:00:01'],
    missing: expect.stringContaining('eth9'),
    leakedSockets: 0,
  });
});

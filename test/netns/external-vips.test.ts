/** Tests against the real kernel how the agent finds out whether it has an external VIP. */
import { expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

it('finds an address with a label, on lo and with only a local route, but not a neighbour', async () => {
  expect(await runInNamespace('local-addresses-program.ts')).toEqual({
    '10.1.1.100': 'front',
    '10.1.1.101': 'lo',
    '10.1.1.102': 'lo',
    'fd01::100': 'front',
    'fd01::102': 'lo',
  });
});

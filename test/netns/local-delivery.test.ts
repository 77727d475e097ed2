/** Tests against the real kernel how a director recognises the packets that another director forwards. */
import { expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

it("finds the MAC addresses of reachable peers, and marks only a peer's packets", async () => {
  expect(await runInNamespace('local-delivery-program.ts')).toEqual({
    macs: { '10.1.1.11': '02:00:00:00:00:0b', 'fd01::11': '02:00:00:00:00:0b' },
    error: null,
    isReadBack: true,
    marked: 2,
    unmarked: 1,
  });
});

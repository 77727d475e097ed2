/** Tests the nftables form of the agent's source NAT rules. The lab's kernel can test only the iptables form. */
import { expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

it('translates only the configured sources, restores deleted rules and removes unused ones', async () => {
  expect(await runInNamespace('source-nat-program.ts')).toEqual({
    areRangesReadBack: true,
    sources: {
      7000: '10.1.2.11',
      7009: '10.1.2.11',
      7010: '10.1.2.1',
      7011: '10.1.1.254',
      7012: '10.1.2.11',
      six: '[fd02:0000:0000:0000:0000:0000:0000:0011]',
      outbound: '10.1.1.100',
    },
    repairs: [0, 1, 0],
    restored: '10.1.2.11',
    tablesWithoutKeys: 'table inet forwarding\ntable inet lvs_agent\n',
    tablesAtEnd: 'table inet forwarding\n',
  });
});

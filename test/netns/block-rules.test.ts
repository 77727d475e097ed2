/** Tests the rules for blocked clients with real packets, on nftables, beside firewalld, and on iptables-legacy. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { quote } from '../../src/controller/transport/shell/quote.ts';
import { START_FIREWALLD, startFirewalledDirector } from './firewall/firewalled-director.ts';

const PROGRAM = [process.execPath, `${import.meta.dirname}/firewall/block-program.ts`].map(quote).join(' ');
/** The program waits for silence several times, and needs most of a minute even on an idle machine. */
const PROGRAM_TIMEOUT_MS = 240_000;
const BALANCED = ['port', 'end of range', 'port 0', 'mark', 'ftp control', 'ftp data'];
const BLOCKED = ['open connection', ...BALANCED, 'six'].map((target) => `abuser: ${target}`);

const NFT_MARK = `nft 'add table ip own; add chain ip own marks { type filter hook prerouting priority -150; }; add rule ip own marks tcp dport 7000 meta mark set 5'`;
const IPTABLES_MARK = 'iptables-legacy -t mangle -A PREROUTING -p tcp --dport 7000 -j MARK --set-mark 5';

const CASES = [
  { title: 'nftables', backend: 'nftables', setup: NFT_MARK, reload: `nft flush ruleset; ${NFT_MARK}` },
  {
    title: 'nftables beside firewalld, which accepts everything',
    backend: 'nftables',
    setup: `${NFT_MARK}; firewall-offline-cmd --set-default-zone=trusted >/dev/null; ${START_FIREWALLD}`,
    reload: 'firewall-cmd --reload; nft list table inet lvs_agent_block; nft flush chain inet lvs_agent_block services',
  },
  {
    title: 'iptables-legacy',
    backend: 'iptables',
    setup: `rm /usr/sbin/nft; ${IPTABLES_MARK}`,
    reload: 'iptables-legacy -t mangle -F INPUT; ip6tables-legacy -t mangle -F; ip6tables-legacy -t mangle -X',
  },
];

describe.concurrent('a block', { tags: ['hosts'] }, () => {
  it.for(CASES)(
    'drops only the balanced traffic of the client, and is restored after a reload: $title',
    { timeout: 300_000 },
    async ({ backend, setup, reload }, { expect, onTestFinished }) => {
      const director = await startFirewalledDirector();
      onTestFinished(director.stop);
      await director.sh(`ip route replace default via fd77:1::12; ${setup}`);
      const output = await director.sh(`RELOAD=${quote(reload)} ${PROGRAM}`, '-ec', PROGRAM_TIMEOUT_MS);
      expect(JSON.parse(output.replace('RESULT ', ''))).toEqual({
        backend,
        before: [],
        blocked: BLOCKED,
        restored: BLOCKED,
        forced: BALANCED.map((target) => `neighbour: ${target}`),
        events: ['ipvs.blocks_restored'],
        isRemovedByUnblock: true,
        isRemovedByDestroy: true,
      });
    },
  );
});

it('the table for blocks is not a firewall that lvsctl checks or manages', { tags: ['hosts'] }, async () => {
  const director = await startFirewalledDirector();
  onTestFinished(director.stop);
  for (const table of ['lvs_agent_block', 'own'])
    await director.sh(
      `nft 'add table inet ${table}; add chain inet ${table} input { type filter hook input priority 90; }'`,
    );
  expect((await director.readFacts()).firewall.filters.map(({ table }) => table)).toEqual(['inet own']);
});

/** Lists real firewall rules before and after traffic and changes, and prints when a listing was reused. */
import { execSync } from 'node:child_process';
import { listWithNft, saveLegacyTable } from '../../../src/agent/kernel/firewall-listings.ts';
import { printResult } from '../kernel/namespace.ts';

const buildLegacyCase = (family: 4 | 6, program: string) => ({
  list: () => saveLegacyTable(family, program, 'mangle'),
  add: `${program} -t mangle -A OUTPUT -p udp -j MARK --set-mark 0x11`,
  replace: `${program} -t mangle -R OUTPUT 1 -p udp -j MARK --set-mark 0x22`,
});
const CASES = {
  nft: {
    list: () => listWithNft(['-n', 'list', 'table', 'inet', 'own']),
    add: "nft 'add table inet own; add chain inet own c; add rule inet own c meta mark set 0x11'",
    replace: "nft 'flush chain inet own c; add rule inet own c meta mark set 0x22'",
  },
  4: buildLegacyCase(4, 'iptables-legacy'),
  6: buildLegacyCase(6, 'ip6tables-legacy'),
};

execSync('ip link set lo up');
const results = {};
for (const [name, { list, add, replace }] of Object.entries(CASES)) {
  execSync(add);
  const first = await list();
  execSync('echo >/dev/udp/127.0.0.1/9; echo >/dev/udp/::1/9', { shell: 'bash' });
  const isReusedAfterTraffic = (await list()) === first;
  execSync(replace);
  results[name] = {
    isReusedAfterTraffic,
    marks: [first, await list()].map(({ stdout }) => /0x0*(11|22)/.exec(stdout)?.[1]),
  };
}
printResult(results);

/** Tests the nftables rules that keep services out of connection tracking. The lab tests those for iptables. */
import { expect, it, onTestFinished } from 'vitest';
import { buildNftNotrackScript } from '../../src/agent/kernel/notrack-scripts.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../src/controller/host/operations/agent-removal.ts';
import { startFirewalledDirector } from './firewall/firewalled-director.ts';

it('exempts only the listed addresses and ports', { tags: ['hosts'], timeout: 300_000 }, async () => {
  const { sh, stop } = await startFirewalledDirector();
  onTestFinished(stop);
  const listeners = [
    { address: '10.77.1.100', protocol: 'tcp', port: 80 },
    { address: '10.77.1.100', protocol: 'tcp', port: 5000, lastPort: 5009 },
    { address: 'fd77:1::100', protocol: 'tcp', port: 0 },
  ];
  await sh(`nft -f - <<END
${buildNftNotrackScript(listeners)}
table inet probe { chain input { type filter hook input priority 0; ct state new meta l4proto tcp drop; }; }
END`);
  const isUntracked = async ([host, port]) => {
    const connect = `net.connect(${port}, '${host}').on('error', ({ code }) => console.log(code))`;
    return (await sh(`ip netns exec front timeout 3 ${process.execPath} -e "${connect}" || :`)) === 'ECONNREFUSED';
  };
  const targets = [
    ['10.77.1.100', 80],
    ['10.77.1.100', 5005],
    ['fd77:1::100', 7],
    ['10.77.1.100', 81],
    ['10.77.1.101', 80],
  ];
  expect(await Promise.all(targets.map(isUntracked))).toEqual([true, true, true, false, false]);
  expect(await sh(`remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}\nremove; nft list tables`, '-c')).toBe(
    'table inet probe',
  );
});

/** Tests the rule that drops a director's own connection sync messages, with real packets. */
import { describe, it } from 'vitest';
import { quote } from '../../src/controller/transport/shell/quote.ts';
import { startFirewalledDirector } from './firewall/firewalled-director.ts';

const PROGRAM = [process.execPath, `${import.meta.dirname}/firewall/sync-echo-program.ts`].map(quote).join(' ');

/** Puts a bridge with a hairpin port between the director and the neighbour, whose interface is still called eth1. */
const REFLECT = `echo 1 >/proc/sys/net/ipv4/conf/all/accept_local
ip -n front -batch - <<END
link set eth1 down
address flush dev eth1
link set eth1 name port
link add eth1 type bridge mcast_snooping 0
link set port master eth1 up
link set port type bridge_slave hairpin on
link set eth1 up
address add 10.77.1.12/24 dev eth1
END`;

describe.concurrent('on a network that returns multicast', { tags: ['hosts'] }, () => {
  it.for([
    ['nftables', '224.0.0.81'],
    ['nftables', 'ff02::81'],
    ['iptables-legacy', '224.0.0.81'],
    ['iptables-legacy', 'ff02::81'],
  ])(
    "%s drops only the kernel's own messages to %s",
    { timeout: 300_000 },
    async ([backend, group], { expect, onTestFinished }) => {
      const director = await startFirewalledDirector();
      onTestFinished(director.stop);
      await director.sh(`${backend === 'nftables' ? '' : 'rm /usr/sbin/nft\n'}${REFLECT}`);
      const output = await director.sh(`${PROGRAM} ${group}`);
      const all = ['agent', 'kernel', 'peer'];
      expect(JSON.parse(output.replace('RESULT ', ''))).toEqual({
        before: all,
        isInstalled: true,
        filtered: ['agent', 'peer'],
        destroyed: all,
      });
    },
  );
});

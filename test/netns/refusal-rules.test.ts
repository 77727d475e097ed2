/** Tests the rules that keep a cut-off MASTER from refusing clients, with real packets. */
import { describe, it } from 'vitest';
import { quote } from '../../src/controller/transport/shell/quote.ts';
import { startFirewalledDirector } from './firewall/firewalled-director.ts';

const PROGRAM = [process.execPath, `${import.meta.dirname}/firewall/refusal-program.ts`].map(quote).join(' ');
/** The answers of an open TCP port, a closed TCP port and a closed UDP port. */
const [NORMAL, GUARDED, SILENT_PORT] = ['served refused refused', 'served silent silent', 'silent refused refused'];
/** The realserver behind the director has no open port. */
const UNGUARDED = [NORMAL, NORMAL, NORMAL, 'refused refused refused', NORMAL];

describe.concurrent('the rules of a cut-off MASTER', { tags: ['hosts'] }, () => {
  it.for(['nftables', 'iptables-legacy'])(
    'drop only the refusals and first SYNs of its VIPs, and the replies from the ports of realservers with %s',
    { timeout: 300_000 },
    async (backend, { expect, onTestFinished }) => {
      const director = await startFirewalledDirector();
      onTestFinished(director.stop);
      if (backend !== 'nftables') await director.sh('rm /usr/sbin/nft');
      expect(JSON.parse((await director.sh(PROGRAM)).replace('RESULT ', ''))).toEqual({
        isInstalled: [true, true],
        guarded: [GUARDED, GUARDED, NORMAL, SILENT_PORT, SILENT_PORT],
        localCheck: 'served',
        delayed: ['silent silent refused', 'silent silent refused', ...UNGUARDED.slice(2)],
        afterDelay: UNGUARDED,
        isUnchanged: true,
        delayedAgain: ['silent silent silent', 'silent silent silent', NORMAL, SILENT_PORT, SILENT_PORT],
        restarted: UNGUARDED,
        destroyed: UNGUARDED,
      });
    },
  );

  it('guard both address families if iptables cannot delay', { timeout: 300_000 }, async ({
    expect,
    onTestFinished,
  }) => {
    const director = await startFirewalledDirector();
    onTestFinished(director.stop);
    await director.sh('rm /usr/sbin/nft /usr/lib/*/xtables/libxt_recent.so');
    expect(JSON.parse((await director.sh(`${PROGRAM} once`)).replace('RESULT ', ''))).toEqual({
      error: expect.stringContaining('recent'),
      guarded: [GUARDED, GUARDED, NORMAL, SILENT_PORT, SILENT_PORT],
    });
  });
});

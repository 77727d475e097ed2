/** Tests the sync tunnel, the sync listener and the conntrack entries with nftables and IPv6, which the lab lacks. */
import { describe, it } from 'vitest';
import { quote } from '../../src/controller/transport/shell/quote.ts';
import { startFirewalledDirector } from './firewall/firewalled-director.ts';

const PROGRAM = [process.execPath, `${import.meta.dirname}/firewall/sessions-program.ts`].map(quote).join(' ');
const READY = 'while [ -n "$(ip address show tentative; ip -n front address show tentative)" ]; do sleep 0.1; done';

describe.concurrent.for(['10.77.1.', 'fd77:1::'])(
  'with the addresses %s',
  { tags: ['hosts'], timeout: 300_000 },
  (prefix) => {
    async function run(onTestFinished, task, transport = '') {
      const { sh, stop } = await startFirewalledDirector();
      onTestFinished(stop);
      return JSON.parse((await sh(`${READY}\n${PROGRAM} ${task} ${prefix} ${transport}`)).replace('RESULT ', ''));
    }

    it.for(['multicast', 'unicast'])(
      "hears a peer's tests and templates by %s",
      async (transport, { expect, onTestFinished }) => {
        expect(await run(onTestFinished, 'listen', transport)).toEqual(['0', '2,3', 'lb2']);
      },
    );

    it('restores a source NAT mapping with its port, unless that is in use', async ({ expect, onTestFinished }) => {
      const { isComplete, mapping, refused, listed, left } = await run(onTestFinished, 'restore');
      expect([isComplete, refused, left]).toEqual([true, [{ ...mapping, clientPort: 4001 }], ['udp']]);
      expect(listed).toContainEqual({ ...mapping, isReplied: true, isOpen: true });
    });
  },
);

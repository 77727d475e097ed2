import { beforeAll, expect, it } from 'vitest';
import { getAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { startSequentialRequests } from '../../vm-lab/traffic.ts';
import { lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, runOnAll, WEBS } from './layout-commands.ts';
import { buildUdpEchoScript } from './scheduler-setup.ts';

const lab = labForTests();
const PORT = 9000;
const TOPOLOGY = situationPath('protocols');
const VIPS = { dr: '10.77.1.100', nat: '10.77.1.101', tun: '10.77.1.102' };

beforeAll(async () => {
  await runOnAll(lab(), [...WEBS, 'web3'], 'modprobe sctp');
  await runOnAll(lab(), WEBS, `socat SCTP-LISTEN:${PORT},fork,reuseaddr SYSTEM:hostname </dev/null >/dev/null 2>&1 &`);
  requireSuccess(await lvsctl(lab(), ['apply', TOPOLOGY, '--yes']));
  requireSuccess(await lvsctl(lab(), ['plan', TOPOLOGY]));
});

it.each(['nat', 'tun'])('UDP in %s mode is balanced round-robin', async (mode) => {
  const vip = VIPS[mode];
  for (const web of ['web1', 'web2'] as const)
    await sh(lab(), web, buildUdpEchoScript(mode === 'nat' ? getAddress(web, 'back') : vip, [PORT]));
  const target = { protocol: 'udp', port: PORT, from: [getAddress('client', 'front')], to: [vip] } as const;
  const answers = async () => {
    const { visits } = await startSequentialRequests(lab(), [{ ...target, name: mode, count: 4, isHeld: false }], 1_000)
      .report;
    return visits[mode]?.map(({ server, cause }) => server ?? cause).sort();
  };
  await expect.poll(answers, { timeout: 60_000 }).toEqual(['web1', 'web1', 'web2', 'web2']);
});

// web3 is the client, because the kernel of this machine may lack SCTP.
it.each(['dr', 'tun'])('SCTP in %s mode is balanced round-robin', async (mode) => {
  const once = `timeout 5 socat -u SCTP-CONNECT:${VIPS[mode]}:${PORT},connect-timeout=4 - 2>/dev/null || echo failed`;
  const answers = () => sh(lab(), 'web3', `for _ in 1 2 3 4; do ${once}; done | sort | xargs`);
  await expect.poll(answers, { timeout: 60_000 }).toBe('web1 web1 web2 web2');
  expect((await lvsctl(lab(), ['status', TOPOLOGY])).stdout).toContain(`SCTP ${VIPS[mode]}:${PORT} rr`);
});

/**
 * Tests that the verification finds no failure under load in the examples that need a special set-up. The other examples
 * are in topologies.test.ts, two-nodes.test.ts and ipv6.test.ts.
 */
import { execa } from 'execa';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { run } from '../../vm-lab/exec.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';
import { lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DIRECTORS, runCommand, runOnAll, startFtpServers, WEBS } from './layout-commands.ts';
import { waitForEndOfHandOver } from './repeated-verification.ts';
import { withoutFailedRequests } from './steady-load.ts';

const lab = labForTests({ fresh: true });

/** Adds or removes what the example expects from other programs. */
const SET_UPS: Record<string, (isAdded: boolean) => Promise<unknown>> = {
  'external-gateway': (isAdded) => {
    const verb = isAdded ? 'add' : 'del';
    return runOnAll(
      lab(),
      WEBS,
      `ip route ${verb} default via 10.77.2.1 table 100 && ip rule ${verb} from 10.77.2.0/24 to 10.77.1.0/24 lookup 100`,
    );
  },
  'external-mark': (isAdded) =>
    runOnAll(
      lab(),
      DIRECTORS,
      `iptables-legacy -t mangle ${isAdded ? '-A' : '-D'} PREROUTING -d 10.77.1.100 -p tcp --dport 80 -j MARK --set-mark 5`,
    ),
  'external-vip': (isAdded) => sh(lab(), 'lb1', `ip address ${isAdded ? 'add' : 'del'} 10.77.1.120/32 dev eth1`),
  'unmanaged-realserver': async (isAdded) => {
    const { stdout } = await execa(LVSCTL, ['export', 'realserver', 'web2', topologyPath('unmanaged-realserver')]);
    await run(lab(), 'web2', ['sh', '-s', isAdded ? 'start' : 'stop'], stdout);
  },
};

beforeAll(() => startFtpServers(lab(), 21));

it.each([
  ['per-director', '10.77.1.100'],
  ['port-range', '10.77.1.100'],
  ['ftp-dr', null],
  ['external-mark', '10.77.1.100'],
  ['external-vip', '10.77.1.120'],
  ['unmanaged-realserver', '10.77.1.100'],
  ['external-gateway', '10.77.1.101'],
  ['masquerade', '10.77.1.101'],
  ['ftp-nat', '10.77.1.101'],
  ['source-nat', '10.77.1.101'],
])('%s', { timeout: 300_000 }, async (example, vip) => {
  await SET_UPS[example]?.(true);
  onTestFinished(async () => {
    await runCommand(lab(), 'destroy', example, '--yes');
    await SET_UPS[example]?.(false);
  }, 120_000);
  await runCommand(lab(), 'apply', example, '--yes');
  await waitForEndOfHandOver(lab(), topologyPath(example));
  const download = `for n in $(seq 40); do curl -sS -m 8 --noproxy '*' ftp://10.77.1.100/name >/dev/null || exit; done`;
  const verify = async () => {
    for (let round = 0; round < 3; round++) {
      const { exitCode, stdout } = await lvsctl(lab(), ['doctor', topologyPath(example)]);
      expect(exitCode, stdout).toBe(0);
      expect(stdout).not.toContain('handshake');
    }
  };
  await (vip === null
    ? Promise.all([sh(lab(), 'client', download), verify()])
    : withoutFailedRequests(lab(), [`http://${vip}/`], verify));
});

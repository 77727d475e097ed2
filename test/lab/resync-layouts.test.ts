/** Tests a director that returns to a cluster other than two agents with IPv4 connection sync. */
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { run } from '../../vm-lab/exec.ts';
import { cutLink, heal, powerOff, reboot } from '../../vm-lab/faults.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';
import { findVipOwners, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { createCommands, LONG, WAIT } from './resync/commands.ts';
import { openIdleConnections, readState, URLS, waitUntilReady } from './resync/steps.ts';

describe('a third director', () => {
  const lab = labForTests();
  const { run: lvsctl, waitForMaster } = createCommands(lab, 'resync/three-directors');

  it('copies tunnelled connections and SCTP associations from the MASTER only', LONG, async () => {
    await lvsctl('apply', '--yes');
    const detach = (command) => `modprobe sctp; ${command} </dev/null >/dev/null 2>&1 &`;
    await sh(lab(), 'web1', detach('socat SCTP-LISTEN:9000,fork,reuseaddr PIPE'));
    // Without heartbeats, the association stays idle, so that connection sync does not copy it.
    await sh(lab(), 'web2', 'modprobe sctp; sysctl -q net.sctp.hb_interval=900000; touch /tmp/in');
    await sh(lab(), 'web1', 'sysctl -q net.sctp.hb_interval=900000');
    await sh(lab(), 'web2', detach("sh -c 'tail -f /tmp/in | socat - SCTP-CONNECT:10.77.1.140:9000 >/tmp/out'"));
    const expectEcho = async (text) => {
      await sh(lab(), 'web2', `echo ${text} >>/tmp/in`);
      await expect.poll(() => sh(lab(), 'web2', 'tail -n 1 /tmp/out'), WAIT).toBe(text);
    };
    await expectEcho('before');
    const countLost = await openIdleConnections(lab(), { tun: URLS.dr });
    await reboot(lab(), 'lb2');
    await waitUntilReady(lab(), 'lb2');
    expect((await readState(lab(), 'lb2')).resync).toMatchObject([
      { director: 'lb1', copied: 301 },
      { director: 'web3', copied: 0 },
    ]);
    await powerOff(lab(), 'lb1');
    await waitForMaster('lb2');
    await expectEcho('after');
    expect(await countLost()).toEqual({ tun: 0 });
  });
});

describe('a director that starts in isolation', () => {
  const lab = labForTests();
  const { run: lvsctl, waitForMaster } = createCommands(lab, 'resync/dr-and-nat');

  it('leaves the role to a keepalived with a lower priority, and takes over when that stops', LONG, async () => {
    await lvsctl('apply', '--yes');
    const { stdout } = await execa(LVSCTL, [
      'export',
      'keepalived',
      situationPath('resync/dr-and-nat'),
      '--director=lb2',
    ]);
    await run(lab(), 'lb2', ['sh', '-c', 'cat >/etc/keepalived/keepalived.conf'], `${stdout}\n`);
    await sh(lab(), 'lb2', 'systemctl disable --quiet --now lvs-agent; systemctl enable --quiet keepalived; sync');
    await reboot(lab(), 'lb2');
    await sh(lab(), 'lb1', 'systemctl stop lvs-agent');
    await Promise.all(['front', 'back'].map((network) => cutLink(lab(), 'lb1', network)));
    await reboot(lab(), 'lb1');
    await waitForMaster('lb2');
    const countLost = await openIdleConnections(lab(), URLS, 10);
    await waitForMaster('lb1');
    const requests = startRequests(lab(), URLS.dr, { intervalMs: 50, timeoutMs: 900, freshSource: true });
    await requests.until(({ sent }) => sent >= 100, 60_000);
    await heal(lab(), 'lb1');
    await expect.poll(() => findVipOwners(lab(), '10.77.1.140', ['lb1', 'lb2']), WAIT).toEqual(['lb2']);
    expect({ ...(await countLost()), failed: (await requests.stop()).failed }).toEqual({ dr: 0, nat: 0, failed: 0 });
    expect((await readState(lab(), 'lb1')).resync).toMatchObject([{ state: 'unavailable' }]);
    await sh(lab(), 'lb2', 'systemctl stop keepalived');
    await waitForMaster('lb1');
  });
});

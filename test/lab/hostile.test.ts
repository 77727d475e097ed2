/** Tests the lab's `hostile` profile, which imitates hosts that were hardened by someone else. */
import { expect, it } from 'vitest';
import { run, runScript, tryRun } from '../../vm-lab/exec.ts';
import { MACHINES } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ profile: 'hostile' });

const fromClient = (url: string) =>
  tryRun(lab(), 'client', ['curl', '-s', '-o', '/dev/null', '-w', '%{http_code}', '--max-time', '2', url]);

it('has strict reverse-path filtering on every interface of every machine', async () => {
  for (const machine of MACHINES) {
    const values = await runScript(lab(), machine, 'cd /proc/sys/net/ipv4/conf; cat all/rp_filter eth[012]/rp_filter');
    expect(values).toBe('1\n1\n1\n1');
  }
});

it('accepts only SSH from the management network, ping, and the ports of the web servers', async () => {
  const rules = await run(lab(), 'lb1', ['iptables-legacy', '-S', 'INPUT']);
  expect(rules).toContain('-P INPUT DROP');
  expect(rules).toContain('--ctstate INVALID -j DROP');
  expect((await fromClient('http://10.77.1.11/')).exitCode).toBe(28);
  expect((await fromClient('http://10.77.1.21/')).stdout).toBe('200');
  expect((await tryRun(lab(), 'client', ['ping', '-c', '1', '-W', '1', '10.77.1.11'])).exitCode).toBe(0);
  expect(
    (await tryRun(lab(), 'client', ['socat', '-u', 'TCP:10.77.1.11:22,connect-timeout=1', '-'])).exitCode,
  ).not.toBe(0);
});

it('has its interfaces managed by systemd-networkd', async () => {
  await eventually(
    () => run(lab(), 'lb2', ['networkctl', '--no-legend', 'list']),
    (listing) => (listing.match(/ eth\d +ether +routable +configured/g) ?? []).length === 3,
  );
});

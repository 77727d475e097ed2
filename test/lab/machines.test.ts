/** Tests the lab's machines after boot: their identity, their services and access to them. */

import { execa } from 'execa';
import { expect, it } from 'vitest';
import { run, runScript, tryRun } from '../../vm-lab/exec.ts';
import { getAddress, isDirector, MACHINES, NETWORKS } from '../../vm-lab/hosts-and-addresses.ts';
import { readLabStatus } from '../../vm-lab/status.ts';
import { retryBecause } from '../retry.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
/** Prints the longest time, in seconds, that it took to write and sync one block. */
const SYNC_FOR_8_S = `
import os, time
file = os.open('/var/tmp/block', os.O_WRONLY | os.O_CREAT)
begin, longest = time.monotonic(), 0
while time.monotonic() < begin + 8:
    start = time.monotonic()
    os.pwrite(file, b'x' * 4096, 0)
    os.fsync(file)
    longest = max(longest, time.monotonic() - start)
os.unlink('/var/tmp/block')
print(longest)
`;
const WEBS = MACHINES.filter((machine) => !isDirector(machine));

it('runs a command on every machine as root', async () => {
  const answers = await Promise.all(MACHINES.map((machine) => runScript(lab(), machine, 'hostname; id -u')));
  expect(answers).toEqual(MACHINES.map((machine) => `${machine}\n0`));
});

it('configures every address on the right interface, including the client', async () => {
  for (const host of [...MACHINES, 'client']) {
    const listing = await run(lab(), host, ['ip', '-4', '-br', 'address']);
    NETWORKS.forEach((network, index) => {
      expect(listing).toMatch(new RegExp(`^eth${index}\\b.* ${getAddress(host, network)}/24`, 'm'));
    });
  }
});

it('does not return the frames of a machine to it', async () => {
  const capture = run(lab(), 'web3', ['timeout', '20', 'tcpdump', '-lnni', 'eth1', '-Q', 'in', '-c', '1', 'icmp']);
  const pings = tryRun(lab(), 'web3', ['ping', '-c', '8', '-i', '0.5', getAddress('client', 'front')]);
  expect(await capture).toContain('echo reply');
  await pings;
});

it('passes arguments, input and exit codes through unchanged', async () => {
  for (const host of ['web1', 'client'] as const) {
    const words = ["it's", 'a b', '', '$HOME', 'x;y', '"'];
    expect(await run(lab(), host, ['printf', '<%s>', ...words])).toBe(words.map((word) => `<${word}>`).join(''));
    expect(await run(lab(), host, ['tr', 'a-z', 'A-Z'], 'through stdin')).toBe('THROUGH STDIN');
    expect(await tryRun(lab(), host, ['sh', '-c', 'echo out; echo err >&2; exit 7'])).toEqual({
      exitCode: 7,
      stdout: 'out',
      stderr: 'err',
    });
  }
});

it('serves a page with the host name over HTTP and HTTPS, on all addresses, including ones added later', async () => {
  const get = (url: string) => run(lab(), 'client', ['curl', '-sk', '--max-time', '5', url]);
  for (const web of WEBS) {
    for (const network of ['front', 'back'] as const) {
      expect(await get(`http://${getAddress(web, network)}/`)).toBe(web);
      expect(await get(`https://${getAddress(web, network)}/index.html`)).toBe(web);
    }
  }
  // Use eth1: a realserver that an earlier test has configured does not answer ARP for addresses on lo.
  await run(lab(), 'web2', ['ip', 'address', 'add', '10.77.1.180/32', 'dev', 'eth1']);
  try {
    expect(await get('http://10.77.1.180/')).toBe('web2');
    expect(await get('https://10.77.1.180/')).toBe('web2');
  } finally {
    await run(lab(), 'web2', ['ip', 'address', 'del', '10.77.1.180/32', 'dev', 'eth1']);
  }
  expect(await get(`http://${getAddress('lb1', 'front')}/`)).toBe('lb1');
});

it('gives directors a kernel with IPVS and its schedulers, and an nginx for tracking scripts', async () => {
  await runScript(
    lab(),
    'lb1',
    'modprobe -a ip_vs ip_vs_wrr ip_vs_sh ip_vs_mh; pgrep -x nginx; ipvsadm -Ln; ipvsadm -C',
  );
});

it('is reachable as a sudo user with only the inventory settings, and verifies host keys', async () => {
  const args = (knownHosts: string) => [
    '-i',
    lab().paths.key,
    '-o',
    `ProxyCommand=${lab().paths.proxy} %h %p`,
    '-o',
    `UserKnownHostsFile=${knownHosts}`,
    '-o',
    'GlobalKnownHostsFile=/dev/null',
    '-o',
    'StrictHostKeyChecking=yes',
    '-F',
    'none',
    'ops@10.77.0.21',
    '--',
    'sudo -n id -u; id -un',
  ];
  expect((await execa('ssh', args(lab().paths.knownHosts), { input: '' })).stdout).toBe('0\nops');
  const unknown = await execa('ssh', args('/dev/null'), { input: '', reject: false });
  expect(unknown.stderr).toContain('Host key verification failed');
});

it(
  'writes to disk without stalling while the network is busy',
  retryBecause("fails if the host's disk stalls for 3 s"),
  async () => {
    const machines = ['lb1', 'lb2', 'web1'] as const;
    const floods = machines.map((machine) =>
      run(lab(), 'client', ['ping', '-q', '-i', '0.002', '-w', '10', getAddress(machine, 'front')]),
    );
    const longest = await Promise.all(machines.map((machine) => run(lab(), machine, ['python3', '-c', SYNC_FOR_8_S])));
    await Promise.all(floods);
    // A lost disk request would be picked up only by the kernel's write-back, five seconds later.
    for (const seconds of longest) expect(Number(seconds)).toBeLessThan(3);
  },
);

it('reports its status', async () => {
  const status = await readLabStatus(lab());
  expect(status.hosts.map(({ host, power, answers }) => [host, power, answers])).toEqual(
    [...MACHINES, 'client'].map((host) => [host, 'on', true]),
  );
  expect(status.hosts.flatMap(({ cut, impaired }) => [...cut, ...impaired])).toEqual([]);
});

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sysctlFilesFact } from '../../../../src/controller/host/facts/sysctl-files.ts';
import {
  describeDriftedSysctls,
  listSysctlFileWarnings,
} from '../../../../src/controller/host/operations/sysctl-conflicts.ts';
import { restoreSysctls } from '../../../../src/controller/host/operations/sysctls.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { agentState } from '../facts/agent-state-fixture.ts';
import { CONTEXT, freshFacts, runningAgent } from './host-facts-fixture.ts';

const OFF = 'net.ipv4.ip_forward = 0\n';
const OURS = { '/etc/sysctl.d/99-zz-lvsctl.conf': '-net.ipv4.ip_forward = 1\n' };
const director = {
  director: { virtualSysctls: {} },
  sysctls: { 'net.ipv4.ip_forward': '1', 'net.ipv4.conf.eth1/5.arp_ignore': '1' },
};
const warn = (sysctlFiles, desired = director) =>
  messagesOf(listSysctlFileWarnings(desired, freshFacts({ sysctlFiles })));
const findFiles = (sysctlFiles) => warn(sysctlFiles).map((warning) => warning.split(' ')[0]);

describe('a file that conflicts with a sysctl', () => {
  it('is named with its line and the effect, before the first apply', () => {
    expect(warn({ '/etc/sysctl.conf': `# hardening\n${OFF}` })).toEqual([
      '/etc/sysctl.conf sets net.ipv4.ip_forward to 0, but it must be 1; remove line 2 of that file. Otherwise `sysctl -p` overrides the value, and then NAT is down.',
    ]);
  });

  it.each([
    ['/etc/sysctl.d/zz.conf', OFF],
    ['/run/sysctl.d/zz.conf', '-net.ipv4.ip_forward=0'],
    ['/usr/local/lib/sysctl.d/zz.conf', '  net/ipv4/ip_forward\t=  0 \r\n'],
    ['/usr/lib/sysctl.d/99-zzz.conf', 'net.ipv4.conf.all.forwarding = 0'],
    ['/lib/sysctl.d/zz.conf', 'net.ipv4.conf.*.forwarding = 0'],
    ['/etc/sysctl.d/zz.conf', 'net/ipv4/conf/eth1.5/arp_ignore = 0'],
    ['/etc/sysctl.conf', 'net.ipv4.conf.eth[0-3]*.arp_ign?re = 0'],
    ['/etc/sysctl.conf', `net.ipv4.ip_forward = 1\n${OFF}`],
  ])('is found: %s with %j', (path, text) => {
    expect(findFiles({ [path]: text })).toEqual([path]);
  });

  it.each([
    ['is read before ours', { '/etc/sysctl.d/99-sysctl.conf': OFF }],
    ['has only comments', { '/etc/sysctl.conf': `#${OFF}; ${OFF}` }],
    ['ends with the right value', { '/etc/sysctl.conf': `${OFF}net.ipv4.ip_forward = 1` }],
    ['is hidden by a file in /etc', { '/usr/lib/sysctl.d/zz.conf': OFF, '/etc/sysctl.d/zz.conf': '' }],
    ['is overridden', { '/etc/sysctl.d/zy.conf': OFF, '/lib/sysctl.d/zz.conf': 'net.ipv4.ip_forward = 1' }],
    ['has a glob, which skips our literal key', { '/etc/sysctl.d/zz.conf': 'net.ipv4.conf.*.arp_ignore = 0' }],
    ['excludes the key', { '/etc/sysctl.conf': 'net.ipv4.conf.*.arp_ignore = 0\n-net.ipv4.conf.eth1/5.arp_ignore' }],
    ['has globs for other keys', { '/etc/sysctl.conf': 'net.*.arp_ignore = 0\nnet.[9-0]( = 1\nnet.[ = 2' }],
  ])('is not reported if it %s', (_why, files) => {
    expect(warn(files)).toEqual([]);
  });

  it('is read from every folder, and named once if a link points to it', () => {
    const root = mkdtempSync(`${tmpdir()}/sysctl-files-`);
    onTestFinished(() => rmSync(root, { recursive: true }));
    for (const folder of ['etc', 'run', 'usr/lib']) mkdirSync(`${root}/${folder}/sysctl.d`, { recursive: true });
    writeFileSync(`${root}/etc/sysctl.conf`, OFF);
    symlinkSync('../sysctl.conf', `${root}/etc/sysctl.d/zz-link.conf`);
    writeFileSync(`${root}/run/sysctl.d/zz a.conf`, 'net.ipv4.conf.eth1/5.arp_ignore = 2');
    writeFileSync(`${root}/usr/lib/sysctl.d/zz-masked.conf`, 'net.ipv4.conf.eth1/5.arp_ignore = 0');
    symlinkSync('/dev/null', `${root}/etc/sysctl.d/zz-masked.conf`);
    const script = sysctlFilesFact.script(null).replaceAll(' /', ` ${root}/`);
    const printed = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).replaceAll(root, '');
    expect(warn(sysctlFilesFact.parse(printed)).map((warning) => warning.split(' sets ')[0])).toEqual([
      '/etc/sysctl.conf',
      '/run/sysctl.d/zz a.conf',
    ]);
  });

  it('does not claim that NAT depends on a realserver', () => {
    expect(warn({ '/etc/sysctl.conf': OFF }, { ...director, director: null })).toEqual([
      expect.stringMatching(/overrides the value\.$/),
    ]);
  });
});

describe('a drifted sysctl', () => {
  const sysctls = { 'net.ipv4.ip_forward': '0' };
  const describeWith = (change) => describeDriftedSysctls(director, freshFacts({ sysctls, ...change }));

  it('is described with the file that sets it', () => {
    expect(describeWith({ sysctlFiles: { ...OURS, '/etc/sysctl.conf': OFF } })).toEqual([
      'ip_forward is 0, must be 1: NAT is down. /etc/sysctl.conf sets it.',
    ]);
    expect(describeWith({ sysctlFiles: OURS })).toEqual(['ip_forward is 0, must be 1: NAT is down.']);
  });

  it('is neither a value that was never applied nor a temporary one', () => {
    expect(describeWith({})).toEqual([]);
    const agent = runningAgent({ state: agentState({ lent: { 'net.ipv4.ip_forward': { before: '1', now: '0' } } }) });
    expect(describeWith({ sysctlFiles: OURS, agent })).toEqual([]);
  });
});

describe('a sysctl that the topology no longer sets', () => {
  const restore = (originals, sysctls) =>
    restoreSysctls.decide({ sysctls: {} }, freshFacts({ originals, sysctls }), CONTEXT);

  it("gets the kernel's default if IPVS was not loaded when lvsctl first set it", () => {
    expect(restore({ 'net.ipv4.vs.conntrack': null }, { 'net.ipv4.vs.conntrack': '1' }).commands).toEqual([
      { kind: 'run', argv: ['sysctl', '-q', '-w', 'net.ipv4.vs.conntrack=0'] },
    ]);
  });

  it('is left alone if it disappears with the GRE device', () => {
    const key = 'net.ipv4.conf.lvs-gre.rp_filter';
    expect(restore({ [key]: '0' }, { [key]: '2' })).toEqual({ nothing: 'nothing to restore' });
  });
});

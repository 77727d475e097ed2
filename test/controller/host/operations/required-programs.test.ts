import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { checkPrograms } from '../../../../src/controller/host/operations/required-programs.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { freshFacts } from './host-facts-fixture.ts';

function check(topology, host, distribution, missingPrograms, releases = [], absentModules = []) {
  const desired = buildDesiredHosts(loadExampleTopology(topology)).find((candidate) => candidate.host === host);
  const system = { ...freshFacts().system, distribution, missingPrograms };
  return messagesOf(
    checkPrograms(desired, freshFacts({ system, agent: { releases }, firewallSupport: { absentModules } }), 'abc'),
  ).join();
}

it.each([
  [['rocky', 'rhel'], 'dnf install iproute procps-ng gzip'],
  [['ubuntu', 'debian'], 'apt-get install iproute2 procps gzip'],
  [['opensuse-leap', 'suse'], 'zypper install iproute2 procps gzip'],
  [['gentoo'], 'Install the packages iproute2 procps gzip.'],
])('names all missing programs of a director on %j', (distribution, fix) => {
  const problem = check('dr', 'lb1', distribution, ['gzip', 'ip', 'sysctl']);
  expect(problem).toContain('gzip (to unpack the agent)');
  expect(problem).toContain(fix);
});

it('asks only for programs that this apply needs', () => {
  expect(check('dr', 'web1', ['debian'], ['gzip', 'useradd', 'nft', 'iptables'])).toBe('');
  expect(check('dr', 'lb1', ['debian'], ['gzip', 'useradd', 'nft', 'iptables'], ['abc'])).toBe('');
  expect(check('fwmark', 'lb1', ['debian'], ['nft'])).toBe('');
});

it.each(['dr', 'fwmark', 'source-nat'])('asks for a program that the agent can use for %s', (topology) => {
  expect(check(topology, 'lb1', ['rhel'], ['nft', 'iptables-legacy-restore'])).toContain('dnf install nftables');
  expect(check(topology, 'lb1', ['rhel'], ['iptables-legacy-restore'])).toBe('');
  expect(check(topology, 'lb1', ['debian'], ['iptables-legacy-restore'], [], ['nf_tables'])).toContain(
    'install iptables',
  );
});

it('asks for no firewall program on a director without services', () => {
  expect(check('vrrp-only', 'lb1', ['rhel'], ['nft', 'iptables-legacy-restore'])).toBe('');
});

it.each([
  [{ libatomic: false }, null, 'debian', 'apt-get install libatomic1'],
  [{ libatomic: false }, { version: '0.27.0' }, 'rhel', 'dnf install libatomic'],
  [{ libatomic: false, libstdcxx: false }, null, 'suse', 'zypper install libstdc++6 libatomic1'],
])('asks for the libraries of Node.js before an upload: %j, agent %j', (libraries, state, id, fix) => {
  const [desired] = buildDesiredHosts(loadExampleTopology('dr'));
  const system = { ...freshFacts().system, distribution: [id], ...libraries };
  const check = (releases) => checkPrograms(desired, freshFacts({ system, agent: { releases, state } }), 'abc');
  expect(messagesOf(check(['old'])).join()).toContain(fix);
  expect(check(['abc'])).toEqual([]);
});

import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { checkPrograms } from '../../../../src/controller/host/operations/required-programs.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { freshFacts } from './host-facts-fixture.ts';

function check(topology, host, distribution, missingPrograms, releases = []) {
  const desired = buildDesiredHosts(loadExampleTopology(topology)).find((candidate) => candidate.host === host);
  const system = { ...freshFacts().system, distribution, missingPrograms };
  return checkPrograms(desired, freshFacts({ system, agent: { releases } }), 'abc').join();
}

it.each([
  [['rocky', 'rhel'], 'dnf install iproute procps-ng tar'],
  [['ubuntu', 'debian'], 'apt-get install iproute2 procps tar'],
  [['opensuse-leap', 'suse'], 'zypper install iproute2 procps tar'],
  [['gentoo'], 'Install the packages iproute2 procps tar.'],
])('names all missing programs of a director on %j', (distribution, fix) => {
  const problem = check('dr', 'lb1', distribution, ['tar', 'ip', 'sysctl']);
  expect(problem).toContain('tar (to unpack the agent)');
  expect(problem).toContain(fix);
});

it('asks only for programs that this apply needs', () => {
  expect(check('dr', 'web1', ['debian'], ['tar', 'gzip', 'useradd', 'nft', 'iptables'])).toBe('');
  expect(check('dr', 'lb1', ['debian'], ['tar', 'useradd', 'nft', 'iptables'], ['abc'])).toBe('');
  expect(check('fwmark', 'lb1', ['debian'], ['nft'])).toBe('');
  expect(check('fwmark', 'lb1', ['debian'], ['nft', 'iptables'])).toContain('apt-get install nftables');
});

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
  expect(check('fwmark', 'lb1', ['debian'], ['nft', 'iptables'])).toContain('apt-get install nftables');
});

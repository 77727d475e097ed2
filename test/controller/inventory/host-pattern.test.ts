import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Groups, indexHostsByGroup, matchHosts } from '../../../src/controller/inventory/host-pattern.ts';

const GROUPS: Groups = new Map([
  ['all', ['lb1', 'lb2', 'web1', 'web2', 'web3', 'db1.example.com', '2001:db8::1']],
  ['directors', ['lb1', 'lb2']],
  ['web', ['web3', 'web1', 'web2']],
  ['eu', ['lb1', 'web1', 'web2']],
  ['empty', []],
]);
const SETS: Groups = new Map([['failed', ['web2']]]);

function hosts(pattern: string): readonly string[] | string {
  const matched = matchHosts(pattern, GROUPS, SETS);
  if ('hosts' in matched) return matched.hosts;
  return matched.problems
    .map(({ message, suggestion }) => (suggestion === null ? message : `${message} (${suggestion}?)`))
    .join('; ');
}

describe('matchHosts', () => {
  it.each([
    ['all', ['lb1', 'lb2', 'web1', 'web2', 'web3', 'db1.example.com', '2001:db8::1']],
    ['web1', ['web1']],
    ['web', ['web3', 'web1', 'web2']],
    ['directors:web1', ['lb1', 'lb2', 'web1']],
    ['web2, lb1,web', ['web2', 'lb1', 'web3', 'web1']],
    ['web:&eu', ['web1', 'web2']],
    ['&eu:!web1:web', ['web2']],
    ['!web:!directors', ['db1.example.com', '2001:db8::1']],
    ['&eu', ['lb1', 'web1', 'web2']],
    ['web?', ['web1', 'web2', 'web3']],
    ['web[13]*', ['web1', 'web3']],
    ['web[!13]*', ['web2']],
    ['*.example.com', ['db1.example.com']],
    ['di*', ['lb1', 'lb2']],
    ['~web[0-9]', ['web1', 'web2', 'web3']],
    ['~(lb|db)1', ['lb1', 'db1.example.com']],
    ['web[0]', ['web3']],
    ['web[-1]', ['web2']],
    ['web[0:1]', ['web3', 'web1']],
    ['web[1:]', ['web1', 'web2']],
    ['web[1:9]:!web1', ['web2']],
    ['2001:db8::1', ['2001:db8::1']],
    ['!2001:db8::1,web', ['web3', 'web1', 'web2']],
    ['empty', []],
    ['web:!nothing*', ['web3', 'web1', 'web2']],
    ['@failed', ['web2']],
    ['web:!@failed', ['web3', 'web1']],
  ])('%s', (pattern, expected) => expect(hosts(pattern)).toEqual(expected));

  it.each([
    ['wbe1', "unknown host or group 'wbe1' (web1?)"],
    ['web:!wbe1:&euu', "unknown host or group 'wbe1' (web1?); unknown host or group 'euu' (eu?)"],
    ['mail*', "'mail*' does not match any host or group"],
    ['~(', "'~(' is not a valid regular expression"],
    ['web[3]', "'web[3]' is out of range: 'web' has 3 hosts, and indexes start at 0"],
    ['@faild', "unknown host set '@faild'; available: @failed (@failed?)"],
    [
      'localhost',
      "'localhost' is not in the inventory: to use this machine as a host, add it with ansible_connection: local",
    ],
  ])('rejects %s', (pattern, expected) => expect(hosts(pattern)).toBe(expected));

  it('never throws and returns only known hosts', async () => {
    const piece = fc.constantFrom('web', 'lb1', '~', '[', ']', '!', '&', ':', ',', '*', '?', '(', '0', '-1', '@', ' ');
    await fc.assert(
      fc.property(fc.array(piece), (pieces) => {
        const matched = matchHosts(pieces.join(''), GROUPS);
        for (const host of 'hosts' in matched ? matched.hosts : []) expect(GROUPS.get('all')).toContain(host);
      }),
      { numRuns: 2000 },
    );
  });
});

it('indexHostsByGroup adds every host to the group all', () => {
  const groups = indexHostsByGroup([
    { name: 'web1', groups: ['all', 'web'] },
    { name: 'lb1', groups: [] },
  ]);
  expect([...groups]).toEqual([
    ['all', ['web1', 'lb1']],
    ['web', ['web1']],
  ]);
});

import { expect, it } from 'vitest';
import { executionFact } from '../../../../src/controller/host/facts/execution-policy.ts';
import { findExecutionProblems } from '../../../../src/controller/host/operations/execution-preconditions.ts';
import { messagesOf } from '../../../finding-messages.ts';

const DEFAULT_DENY = [
  '%libraries=application/x-sharedlib',
  'allow perm=any uid=0 trust=1 : all',
  'deny_audit perm=any pattern=ld_so : all',
  'allow perm=open all : ftype=%libraries trust=1',
  'deny_audit perm=open all : ftype=%libraries',
  'allow perm=execute all : trust=1',
  'deny_audit perm=execute all : all',
  'allow perm=open all : all',
];

function check(rules: readonly string[], ...more: string[]) {
  const printed = ['mount rw,relatime /', 'enforcing', ...rules.map((rule) => `rule ${rule}`), ...more].join('\n');
  return messagesOf(findExecutionProblems(executionFact.parse(printed))).join('\n');
}

it.each([
  ['no rule for the agent', [], 'deny_audit perm=execute all : all'],
  ['a rule for another folder', ['allow perm=any all : dir=/opt/app/'], 'deny_audit perm=execute all : all'],
  ['a rule for another user', ['allow perm=any uid=48 : all'], 'deny_audit perm=execute all : all'],
  ['a rule only for programs', ['allow perm=execute all : dir=/opt/'], 'deny_audit perm=open all : ftype=%libraries'],
])('fapolicyd with %s is a problem', (_, first, denial) => {
  expect(check([...first, ...DEFAULT_DENY], 'folder')).toMatch(
    new RegExp(`\`${denial}\`.*\n.*rules.d/15-lvs-agent.rules`),
  );
});

it.each([
  'allow perm=any all : dir=/opt/lvs-agent/',
  'allow perm=any all : dir=/srv/,/opt/',
  'allow perm=any uid=0 : all',
])('fapolicyd with the rule %s works, if the rule is before the denials', (rule) => {
  expect(check([rule, ...DEFAULT_DENY])).toBe('');
  expect(check([...DEFAULT_DENY, rule])).toMatch(/sed -i .*fapolicyd.rules/);
});

it('fapolicyd works if the operator trusts the release', () => {
  expect(check(DEFAULT_DENY, 'trusted')).toBe('');
});

it('a mount with noexec is a problem', () => {
  expect(messagesOf(findExecutionProblems(executionFact.parse('mount rw,noexec,relatime /opt\n')))).toEqual([
    expect.stringMatching(/\n +mount -o remount,exec \/opt$/),
  ]);
  expect(messagesOf(findExecutionProblems(executionFact.parse('mount rw /mnt/noexec\n')))).toEqual([]);
});

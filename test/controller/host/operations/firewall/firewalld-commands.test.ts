import { expect, it } from 'vitest';
import {
  buildAddCommands,
  buildRemoveCommands,
} from '../../../../../src/controller/host/operations/firewall/firewalld-commands.ts';
import { getDefaultTimeoutMs } from '../../../../../src/controller/transport/ssh/root-shell.ts';

it('allows at least a second for each firewall-cmd call, however many listeners there are', () => {
  const rules = Array.from({ length: 300 }, (_, port) => ({
    program: 'firewall-cmd',
    table: 'direct',
    base: 'ipv4',
    rule: `-d 192.0.2.100 -p tcp --dport ${port + 1} -j CT --notrack`,
  }));
  const commands = buildAddCommands(rules, true);
  expect(getDefaultTimeoutMs([{ name: 'firewalld', commands }])).toBeGreaterThan(commands.length * 1000);
});

it("removes firewalld's backup of the policy together with the last rule", () => {
  const [first, second] = [80, 443].map((port) => ({
    program: 'firewall-cmd',
    table: 'policy',
    base: 'lvsctl',
    rule: `rule family=ipv4 source-port port=${port} protocol=tcp accept`,
  }));
  const removal = { kind: 'remove', path: '/etc/firewalld/policies/lvsctl.xml.old' };
  expect(buildRemoveCommands([first], [second], true)).not.toContainEqual(removal);
  expect(buildRemoveCommands([first, second], [], true).at(-1)).toEqual(removal);
});

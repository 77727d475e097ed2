/**
 * Tests the firewall script against the iptables-legacy lock, which iptables-restore holds from a table's first line
 * until COMMIT. Stubs make the ordering deterministic; the lab tests use the real programs.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { renderFirewallScript } from '../../../../src/controller/host/desired/firewall-script.ts';

/** The rules exceed the pipe buffer, so the reader must have started before the writer finishes. */
const RULES = Array.from({ length: 4_000 }, (_, port) => `-p tcp --dport ${port + 1} -j ACCEPT`);

it.each([
  ['has no jump to our chain yet', 1, []],
  ['has the jump already', 0, ['-D INPUT -j lvsctl-INPUT']],
])('does not call iptables while iptables-restore holds the lock, for a table that %s', (_what, status, deleted) => {
  const cwd = mkdtempSync(join(tmpdir(), 'firewall-script-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const input = `exec 3>&2
iptables-legacy() { [ ! -e lock ] || echo 'waits for ever' >&3; return ${status}; }
iptables-legacy-restore() { : >lock; cat; rm lock; }
${renderFirewallScript(RULES.map((rule) => ({ program: 'iptables-legacy', table: 'filter', base: 'INPUT', rule })))}`;
  const { stdout, stderr } = spawnSync('bash', ['-s', 'start'], { cwd, input, encoding: 'utf8' });
  expect(stderr).toBe('');
  expect(stdout.split('\n').slice(2 + RULES.length, -1)).toEqual([...deleted, '-I INPUT -j lvsctl-INPUT', 'COMMIT']);
});

/** Tests removing a host from a running cluster, with `lvsctl destroy` and with the remove-realserver playbook. */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from './lvsctl-runner.ts';
import { SystemdCluster } from './systemd-cluster.ts';

const LIST_MANAGED_FILES = 'ls /etc/sysctl.d | grep lvsctl || :';

let cluster: SystemdCluster;
let path = '';

/**
 * Runs lvsctl and checks its exit code.
 * @returns stdout followed by stderr
 */
async function lvsctl(exitCode: number, ...args: string[]): Promise<string> {
  const result = await cluster.lvsctl(...args).ended;
  const output = result.stdout + result.stderr;
  expect(result.exitCode, output).toBe(exitCode);
  return output;
}

describe('removing a host', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    path = cluster.writeNextTopology();
    await lvsctl(0, 'apply', path, '--yes');
  });
  afterAll(() => cluster.stop());

  it('deletes its managed files and does not change other hosts', async () => {
    const playbook = resolve(ROOT, 'playbooks/remove-realserver.yaml');
    const commands = [
      ['destroy', path, '--limit', 'web2', '--yes'],
      ['play', playbook, '-t', path, '-e', 'realservers=web2'],
    ];
    for (const command of commands) {
      expect(await cluster.sh('web2', LIST_MANAGED_FILES)).not.toBe('');
      await lvsctl(0, ...command);
      expect(await cluster.sh('web2', LIST_MANAGED_FILES)).toBe('');
      const planned = await lvsctl(2, 'plan', path);
      expect(planned).toMatch(/ on 1 host$/m);
      await lvsctl(0, 'apply', path, '--yes');
    }
  });

  it('is refused while the cluster needs the host', async () => {
    const refused = await lvsctl(3, 'destroy', path, '--limit', 'directors', '--yes');
    expect(refused).toMatch(/nothing was removed: no director would remain/);
    expect(await lvsctl(0, 'plan', path)).toMatch(/^Nothing to change$/m);
  });

  it('lets a destroyed director leave the topology with one apply', async () => {
    await lvsctl(0, 'destroy', path, '--limit', 'lb2', '--yes');
    const withoutLb2 = readFileSync(path, 'utf8')
      .replace(/^ {2}lb2: .*\n/m, '')
      .replace('[lb1, lb2]', '[lb1]');
    writeFileSync(path, withoutLb2);
    await lvsctl(0, 'apply', path, '--yes');
    expect(await cluster.sh('lb1', 'ip -o address show to 10.77.1.107')).not.toBe('');
    await lvsctl(0, 'plan', path);
  });
});

/** Hosts that leave a cluster: undone while the others go on, by the command and by the playbook, and refused while they are needed. */
import { userInfo } from 'node:os';
import { resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from './lvsctl-runner.ts';
import { SystemdCluster } from './systemd-cluster.ts';

const LIST_MANAGED_FILES = 'ls /etc/sysctl.d | grep lvsctl || :';

let cluster: SystemdCluster;
let path = '';

/** @returns what it printed on both streams */
async function lvsctl(exitCode: number, ...args: string[]): Promise<string> {
  const result = await cluster.lvsctl(...args).ended;
  const output = result.stdout + result.stderr;
  expect(result.exitCode, output).toBe(exitCode);
  return output;
}

describe.runIf(userInfo().uid === 0)('a host that leaves', () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    path = cluster.writeNextTopology();
    await lvsctl(0, 'apply', path, '--yes');
  });
  afterAll(() => cluster.stop());

  it('has nothing of lvsctl any more, and nothing has changed elsewhere', async () => {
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

  it('stays as it is while it is needed', async () => {
    const refused = await lvsctl(3, 'destroy', path, '--limit', 'directors', '--yes');
    expect(refused).toMatch(/nothing is undone: no director would be left/);
    expect(await lvsctl(0, 'plan', path)).toMatch(/^Nothing to change$/m);
  });
});

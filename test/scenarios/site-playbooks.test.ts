/**
 * Tests the shipped playbooks that perform parts of an apply, on hosts that run the real agent. Tests under load are in
 * test/lab.
 */
import { resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from './lvsctl-runner.ts';
import { SystemdCluster } from './systemd-cluster.ts';

let cluster: SystemdCluster;

async function play(name: string, path: string, ...args: string[]): Promise<string> {
  const result = await cluster.lvsctl('play', resolve(ROOT, `playbooks/${name}.yaml`), '-t', path, ...args).ended;
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  return result.stdout;
}

async function expectApplied(path: string): Promise<void> {
  const { stdout } = await cluster.lvsctl('plan', path).ended;
  expect(stdout).toMatch(/^Nothing to change$/m);
}

describe('the playbook', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
  });
  afterAll(() => cluster.stop());

  it('site.yaml does the same as apply, and is idempotent', async () => {
    const path = cluster.writeNextTopology();
    await play('site', path);
    await expectApplied(path);
    expect(await play('site', path)).not.toMatch(/changed=[1-9]/);
  });

  it('realserver.yaml, director.yaml and add-realserver.yaml together do the same as apply', async () => {
    const path = cluster.writeNextTopology();
    await play('realserver', path, '--limit', 'web1');
    await play('director', path);
    await play('add-realserver', path, '-e', 'realservers=web2');
    await expectApplied(path);
    // Each host has an isolated network, so both directors are MASTER. A real upgrade waits for a single MASTER and
    // needs the lab.
    expect(await play('rolling-agent-upgrade', path, '--check')).not.toMatch(/changed=[1-9]/);
  });
});

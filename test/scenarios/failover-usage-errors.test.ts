/** Tests the usage errors of `lvsctl failover`, which are detected before connecting to any host. */
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const DR = resolve(ROOT, 'inventory/topologies/dr.yaml');
const DUAL_MASTER = resolve(ROOT, 'inventory/topologies/dual-master.yaml');
const NO_VRRP = resolve(ROOT, 'inventory/topologies/one-director.yaml');

const lvsctl = createLvsctlRunner('/');

describe('lvsctl failover', () => {
  it.each([
    [['-t', DR, '--to', 'lb9'], 'error: unknown director lb9\n  valid names: lb1, lb2'],
    [['-t', DR, '--to', ''], 'error: unknown director \n  valid names: lb1, lb2'],
    [['nobody', '-t', DR], 'error: unknown VRRP instance nobody\n  valid names: public'],
    [['-t', DUAL_MASTER], 'error: there are 2 instances or sync groups: specify which one to move\n  valid names: '],
    [['-t', NO_VRRP], 'error: the topology has no VRRP instance'],
    [['-t', DR, '--to', 'lb1', '--back'], 'error: --to and --back cannot be used together\n  use only one of them'],
    [['-t', DR, '--timeout', '5'], 'error: --timeout 5: expected a duration such as 30s or 2m'],
    [['-t', DR, '--allow-loss', ''], 'error: --allow-loss : expected a number of connections'],
    [['-t', DR, '--allow-loss', '1e3'], 'error: --allow-loss 1e3: expected a number of connections'],
  ])('%j exits with 5 without connecting', async (args, error) => {
    const { exitCode, stdout, stderr } = await lvsctl('failover', ...args);
    expect({ exitCode, stdout }).toEqual({ exitCode: 5, stdout: '' });
    expect(stderr).toContain(error);
  });
});

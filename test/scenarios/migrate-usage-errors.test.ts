/** Tests the help and the usage errors of `lvsctl migrate`, which need no host. */
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const DR = resolve(ROOT, 'inventory/topologies/dr.yaml');

const lvsctl = createLvsctlRunner('/');

describe('lvsctl migrate', () => {
  it('shows examples in its help', async () => {
    const { stdout, exitCode } = await lvsctl('migrate', '--help');
    expect(exitCode).toBe(0);
    expect(stdout).toContain('lvsctl migrate lb2 --back');
  });

  it.each([
    [['migrate', 'lb9', '-t', DR], 'error: the topology has no director lb9\n  known directors: lb1, lb2'],
    [['migrate', 'web1', '-t', DR], 'error: the topology has no director web1\n  known directors: lb1, lb2'],
    [['migrate', '-t', DR], "error: missing required argument 'director'"],
    [['migrate', 'lb1'], 'error: cannot read the topology topology.yaml: no such file or directory'],
  ])('%j exits with 5', async (args, error) => {
    const { exitCode, stderr, stdout } = await lvsctl(...args);
    expect({ exitCode, stdout }).toEqual({ exitCode: 5, stdout: '' });
    expect(stderr).toContain(error);
  });
});

/** Tests the usage errors that lvsctl detects before it connects to any host. */
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const DR = resolve(ROOT, 'inventory/topologies/dr.yaml');
const DUAL_MASTER = resolve(ROOT, 'inventory/topologies/dual-master.yaml');
const NO_VRRP = resolve(ROOT, 'inventory/topologies/one-director.yaml');

const lvsctl = createLvsctlRunner('/');

it.each([
  [
    ['drain', 'web11', '-t', DR],
    'error: unknown realserver or group web11; did you mean web1?\n  realservers and groups in the topology: web1, web2',
  ],
  [
    ['undrain', 'db*', '-t', DR],
    'error: no realserver matches db*\n  realservers and groups in the topology: web1, web2',
  ],
  [['drain', 'web1', '--service', 'htp', '-t', DR], 'error: unknown service htp; did you mean http?'],
  [['drain', 'web1', '--for', '2', '-t', DR], 'error: --for 2: expected a duration such as 30s, 10m or 2h'],
  [['drain', 'web1', '--timeout', '0s', '-t', DR], 'error: --timeout 0s: expected a duration'],
  [['drain', 'web1', '--reason', 'x'.repeat(201), '-t', DR], 'error: --reason: expected at most 200 characters'],
  [['drain', '-t', DR], "missing required argument 'rs'"],
  [['failover', '-t', DR, '--to', 'lb9'], 'error: unknown director lb9\n  valid names: lb1, lb2'],
  [['failover', '-t', DR, '--to', ''], 'error: unknown director \n  valid names: lb1, lb2'],
  [['failover', 'nobody', '-t', DR], 'error: unknown VRRP instance nobody\n  valid names: public'],
  [
    ['failover', '-t', DUAL_MASTER],
    'error: there are 2 instances or sync groups: specify which one to move\n  valid names: ',
  ],
  [['failover', '-t', NO_VRRP], 'error: the topology has no VRRP instance'],
  [
    ['failover', '-t', DR, '--to', 'lb1', '--back'],
    'error: --to and --back cannot be used together\n  use only one of them',
  ],
  [['failover', '-t', DR, '--timeout', '5'], 'error: --timeout 5: expected a duration such as 30s or 2m'],
  [['failover', '-t', DR, '--allow-loss', ''], 'error: --allow-loss : expected a number of connections'],
  [['failover', '-t', DR, '--allow-loss', '1e3'], 'error: --allow-loss 1e3: expected a number of connections'],
  [['migrate', 'lb9', '-t', DR], 'error: the topology has no director lb9\n  known directors: lb1, lb2'],
  [['migrate', 'web1', '-t', DR], 'error: the topology has no director web1\n  known directors: lb1, lb2'],
  [['migrate', '-t', DR], "error: missing required argument 'director'"],
  [['migrate', 'lb1'], 'error: cannot read the topology topology.yaml: no such file or directory'],
])('%j exits with 5', async (args, error) => {
  expect(await lvsctl(...args)).toEqual({ exitCode: 5, stdout: '', stderr: expect.stringContaining(error) });
});

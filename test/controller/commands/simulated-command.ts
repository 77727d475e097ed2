/** Runs a whole lvsctl command in this process, with simulated hosts in place of SSH. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { onTestFinished } from 'vitest';
import { withSystem } from '../../../src/controller/system.ts';
import { fakeReleaseBuilder } from '../cluster/simulated-cluster.ts';

/** It has no service and no DNS name, so no command opens a connection of its own. */
export const TOPOLOGY = `cluster: shop
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
`;

/**
 * Runs the command on TOPOLOGY with --json, and returns the document that it prints.
 * @param connect - replaces the SSH transport
 */
export async function runSimulatedCommand(command, connect, ...args) {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-command-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const topology = join(folder, 'topology.yaml');
  writeFileSync(topology, TOPOLOGY);
  const { exitCode } = process;
  let stdout = '';
  const system = {
    connect,
    releaseBuilder: fakeReleaseBuilder,
    out: { write: (text) => (stdout += text), on() {} },
    err: { write() {}, on() {} },
  };
  try {
    const program = new Command().option('--json').addCommand(command);
    await withSystem(system, () => program.parseAsync(['--json', command.name(), topology, ...args], { from: 'user' }));
    return JSON.parse(stdout);
  } finally {
    process.exitCode = exitCode;
  }
}

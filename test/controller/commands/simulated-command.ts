/** Runs a whole lvsctl command in this process, with simulated hosts in place of SSH. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { onTestFinished, vi } from 'vitest';
import * as releases from '../../../src/controller/cluster/release/build-agent-release.ts';
import * as ssh from '../../../src/controller/transport/ssh/connect.ts';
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
  const spies = [
    vi.spyOn(ssh, 'createConnect').mockReturnValue(connect),
    vi.spyOn(releases, 'buildRelease').mockImplementation(fakeReleaseBuilder.build),
    vi.spyOn(process.stderr, 'write').mockReturnValue(true),
    vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
      stdout += text;
      return true;
    }),
  ];
  try {
    const program = new Command().option('--json').addCommand(command);
    await program.parseAsync(['--json', command.name(), topology, ...args], { from: 'user' });
    return JSON.parse(stdout);
  } finally {
    for (const spy of spies) spy.mockRestore();
    process.exitCode = exitCode;
  }
}

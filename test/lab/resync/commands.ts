/** Runs lvsctl on one of the topologies of the resync tests. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { findVipOwners, lvsctl, situationPath } from '../cluster-commands.ts';

export const LONG = { timeout: 600_000 };
export const WAIT = { timeout: 60_000, interval: 300 };

export function createCommands(lab, situation) {
  let topology = situationPath(situation);
  const run = async (...args) => {
    const { exitCode, stdout, stderr } = await lvsctl(lab(), [...args, '-t', topology]);
    expect(exitCode, stdout + stderr).toBe(0);
    return `${stdout}\n${stderr}`;
  };
  const applyChanged = async (change) => {
    const folder = await mkdtemp(join(tmpdir(), 'lvsctl-resync-'));
    const original = situationPath(situation);
    topology = join(folder, 'topology.yaml');
    onTestFinished(async () => {
      topology = original;
      await rm(folder, { recursive: true });
    });
    await writeFile(topology, change(await readFile(original, 'utf8')));
    return run('apply', '--yes');
  };
  const waitForMaster = (director) =>
    expect.poll(() => findVipOwners(lab(), '10.77.1.140', [director]), WAIT).toEqual([director]);
  return { run, applyChanged, waitForMaster };
}

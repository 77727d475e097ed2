/** Notify commands across restarts of the agent and reboots of the director. */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createChannels } from '../../../src/agent/notify/alerts/create-channels.ts';
import { NotificationDispatcher } from '../../../src/agent/notify/dispatcher.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const TOPOLOGY = `cluster: shop
directors: { lb1: { dip: { eth1: 10.0.0.11 } }, lb2: { dip: { eth1: 10.0.0.12 } } }
vrrp:
  public: { vrid: 51, vips: [10.0.0.100], prefer: [lb2, lb1], notify: { backup: [/bin/demote] } }
`;

it('runs the command for an unchanged state again after a reboot, but not after a restart or an upgrade', async () => {
  const stateFolder = mkdtempSync(join(tmpdir(), 'dispatcher-'));
  onTestFinished(() => rmSync(stateFolder, { recursive: true }));
  const runtimeFolder = join(stateFolder, 'run');
  const clearRuntimeFolder = () => {
    rmSync(runtimeFolder, { recursive: true, force: true });
    mkdirSync(runtimeFolder);
  };
  const countCommandsOfStart = async () => {
    let count = 0;
    const runProgram = async () => {
      count++;
      return { problem: undefined, exitCode: 0, output: '' };
    };
    const clock = new FakeClock();
    const journal = new Journal(
      () => {},
      () => 0,
    );
    const dispatcher = new NotificationDispatcher({
      isRoleKnown: () => true,
      ...createRuntime(),
      clock,
      random: () => 0,
      journal,
      runProgram,
      createChannels,
      prober: {},
      stateFolder,
      runtimeFolder,
    });
    dispatcher.configure(storedConfig(TOPOLOGY));
    dispatcher.onConnected([{ name: 'public', state: 'BACKUP', cause: 'started', since: 0, priority: 100 }]);
    await dispatcher.stop(false);
    return count;
  };

  clearRuntimeFolder();
  expect([await countCommandsOfStart(), await countCommandsOfStart()]).toEqual([1, 0]);
  clearRuntimeFolder();
  expect(await countCommandsOfStart()).toBe(1);
  clearRuntimeFolder();
  rmSync(join(stateFolder, 'last-boot.json'));
  expect(await countCommandsOfStart()).toBe(0);
});

/**
 * Uses real files and a fake clock. A change that is detected without advancing the clock must have come from inotify.
 */

import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { TrackedFiles } from '../../../src/agent/failover/tracked-files.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../runtime-fixture.ts';

let folder: string;
let clock: FakeClock;
let files: TrackedFiles;
let lines: string[];
let onChange: ReturnType<typeof vi.fn<() => void>>;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tracked-'));
  clock = new FakeClock();
  lines = [];
  onChange = vi.fn<() => void>();
  const journal = new Journal(
    (line) => lines.push(line),
    () => 0,
  );
  files = new TrackedFiles(createRuntime({ clock, journal, onChange }));
});
afterEach(() => {
  files.configure([]);
  rmSync(folder, { recursive: true, force: true });
});

const waitForState = (path: string, state: string): Promise<void> =>
  vi.waitFor(() => expect(files.states()[path]).toBe(state));
/** Waits for a change that only polling can detect. */
async function waitForStateAfterPoll(path: string, state: string): Promise<void> {
  clock.advance(5_000);
  await waitForState(path, state);
}

describe('a tracked file', () => {
  it('is down while it exists, detected through inotify', async () => {
    const hold = join(folder, 'hold');
    files.configure([hold]);
    expect(files.states()).toEqual({ [hold]: 'unknown' });
    await waitForState(hold, 'up');
    writeFileSync(hold, '');
    await waitForState(hold, 'down');
    renameSync(hold, `${hold}.off`);
    await waitForState(hold, 'up');
    renameSync(`${hold}.off`, hold);
    await waitForState(hold, 'down');
    rmSync(hold);
    await waitForState(hold, 'up');
    expect(onChange).toHaveBeenCalledTimes(5);
    const down = `<4>tracked file ${hold} exists, so its tracker is down kind=tracker code=tracker.file_down file=${hold}\n`;
    const up = `<5>tracked file ${hold} was removed, so its tracker is up kind=tracker code=tracker.file_up file=${hold}\n`;
    expect(lines).toEqual([down, up, down, up]);
  });

  it('is reported immediately if it already exists', async () => {
    const hold = join(folder, 'hold');
    writeFileSync(hold, '');
    files.configure([hold]);
    await waitForState(hold, 'down');
    expect(lines).toEqual([
      `<4>tracked file ${hold} exists, so its tracker is down kind=tracker code=tracker.file_down file=${hold}\n`,
    ]);
  });

  it('is detected in a folder that is created later, removed and re-created', async () => {
    const inside = join(folder, 'later');
    const hold = join(inside, 'hold');
    files.configure([hold]);
    await waitForState(hold, 'up');
    for (let round = 0; round < 2; round++) {
      mkdirSync(inside);
      writeFileSync(hold, '');
      await waitForStateAfterPoll(hold, 'down');
      rmSync(hold);
      await waitForState(hold, 'up');
      rmSync(inside, { recursive: true });
      await waitForStateAfterPoll(hold, 'up');
    }
  });

  it('can be a symlink whose target appears later', async () => {
    const [hold, target] = [join(folder, 'hold'), join(folder, 'target', 'x')];
    symlinkSync(target, hold);
    files.configure([hold]);
    await waitForState(hold, 'up');
    mkdirSync(join(folder, 'target'));
    writeFileSync(target, '');
    await waitForStateAfterPoll(hold, 'down');
  });

  it('keeps its state if stat fails, and the error is logged once', async () => {
    const hold = join(folder, 'x'.repeat(300));
    files.configure([hold]);
    await vi.waitFor(() => expect(files.getProblem(hold)).toMatch(/ENAMETOOLONG/));
    await waitForStateAfterPoll(hold, 'unknown');
    expect(lines.filter((line) => line.includes('cannot check tracked file'))).toHaveLength(1);
    expect(onChange).not.toHaveBeenCalled();
  });

  it('is dropped when no longer tracked, while other files keep their state', async () => {
    const [one, two] = [join(folder, 'one'), join(folder, 'two')];
    files.configure([one, two]);
    await waitForState(two, 'up');
    files.configure([two]);
    expect(files.states()).toEqual({ [two]: 'up' });
    writeFileSync(one, '');
    writeFileSync(two, '');
    await waitForState(two, 'down');
    expect(lines.join('')).not.toContain(one);
    files.configure([]);
    expect(files.states()).toEqual({});
    expect(clock.nextAtMs()).toBeUndefined();
  });

  it('is not affected by other changes in its folder', async () => {
    const hold = join(folder, 'hold');
    files.configure([hold]);
    await waitForState(hold, 'up');
    for (let count = 0; count < 1_000; count++) writeFileSync(join(folder, `other${count % 10}`), 'x');
    writeFileSync(hold, '');
    chmodSync(hold, 0o600);
    await waitForState(hold, 'down');
    expect(onChange).toHaveBeenCalledTimes(2);
  });
});

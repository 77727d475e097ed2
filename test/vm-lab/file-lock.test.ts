import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { withFileLock } from '../../vm-lab/file-lock.ts';

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-turn-'));
});
afterAll(() => rm(folder, { recursive: true }));

describe('withFileLock', () => {
  test('runs one holder at a time', async () => {
    let inside = 0;
    let maxInside = 0;
    const work = () =>
      withFileLock(join(folder, 'a'), async () => {
        inside += 1;
        maxInside = Math.max(maxInside, inside);
        await new Promise((resolve) => setImmediate(resolve));
        inside -= 1;
        return 'done';
      });
    await expect(Promise.all([work(), work(), work()])).resolves.toEqual(['done', 'done', 'done']);
    expect(maxInside).toBe(1);
  });

  test('releases the lock and rethrows when the work fails', async () => {
    const failing = withFileLock(join(folder, 'b'), () => Promise.reject(new Error('no space')));
    await expect(failing).rejects.toThrow('no space');
    await expect(withFileLock(join(folder, 'b'), async () => 1)).resolves.toBe(1);
  });

  test('releases the lock when the holder is killed', async () => {
    const module = new URL('../../vm-lab/file-lock.ts', import.meta.url).href;
    const script = `const { withFileLock } = await import(process.argv[1]);
      await withFileLock(process.argv[2], () => { console.log('in'); return new Promise(() => setInterval(() => {}, 1000)); });`;
    const holder = execFile(process.execPath, ['--input-type=module', '-e', script, module, join(folder, 'c')]);
    await new Promise((resolve) => holder.stdout?.once('data', resolve));
    holder.kill('SIGKILL');
    await expect(withFileLock(join(folder, 'c'), async () => 2)).resolves.toBe(2);
  });

  test('names the file that cannot be locked', async () => {
    await expect(withFileLock(join(folder, 'missing/d'), async () => 3)).rejects.toThrow(/cannot lock \S*missing\/d/);
  });
});

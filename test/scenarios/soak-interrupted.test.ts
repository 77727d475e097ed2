/** Runs `npm run test:soak` on planted files in a copy of this checkout, and kills it. */
// @module-tag hosts
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { isTestFile } from '../soak/files.ts';
import { listSourceFiles } from '../soak/source.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const WAIT = { timeout: 200_000, interval: 200 };
const BODIES = {
  passes: '',
  fails: "if (!existsSync('.cache/repaired')) throw new Error('planted');",
  strays: "if (!existsSync('.cache/repaired')) Promise.reject(new Error('planted')); await new Promise(setImmediate);",
  hangs: "if (!existsSync('.cache/repaired')) execSync('setsid unshare --net sleep 601 & sleep 601');",
};

async function copyCheckout() {
  // The sandbox of the copy hides /tmp, and hard links need the same file system.
  mkdirSync(join(ROOT, '.cache'), { recursive: true });
  const root = mkdtempSync(join(ROOT, '.cache/soak-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const file of listSourceFiles(ROOT)) if (!isTestFile(file)) cpSync(join(ROOT, file), join(root, file));
  const script = 'cp -al "$0/node_modules" . && touch -d 2000-01-01 package-lock.json && mkdir .cache && git init -q';
  await execa('sh', ['-c', script, ROOT], { cwd: root });
  for (const [name, body] of Object.entries(BODIES))
    writeFileSync(
      join(root, `test/${name}.test.ts`),
      `import { execSync } from 'node:child_process'; import { appendFileSync, existsSync } from 'node:fs';
      import { it } from 'vitest'; it('${name}', async () => { appendFileSync('.cache/runs', '${name} '); ${body} });`,
    );
  return root;
}

it('a killed soak leaves no process, and then repeats only what has not passed', { timeout: 600_000 }, async () => {
  const cwd = await copyCheckout();
  const env = { XDG_STATE_HOME: join(cwd, '.cache/state') };
  const soak = (...args) => execa('npm', ['run', '-s', 'test:soak', '--', ...args], { cwd, env, reject: false });
  const countSleeps = async () => (await execa('pgrep', ['-cxf', 'sleep 601'], { reject: false })).stdout;
  const readCounts = async () => /^Files: .*/m.exec((await soak('unit', '--status')).stdout)?.[0];
  const runs = join(cwd, '.cache/runs');
  const takeRuns = () => {
    const names = existsSync(runs) ? readFileSync(runs, 'utf8').trim().split(' ').sort() : [];
    rmSync(runs, { force: true });
    return names;
  };

  const first = soak('unit');
  await expect.poll(countSleeps, WAIT).toBe('2');
  await expect.poll(readCounts, WAIT).toBe('Files: 1 passed, 1 not run, 0 left out, 2 failed');
  first.kill('SIGKILL');
  await expect.poll(countSleeps, WAIT).toBe('0');
  expect(takeRuns()).toEqual(['fails', 'hangs', 'passes', 'strays']);

  writeFileSync(join(cwd, '.cache/repaired'), '');
  expect(await soak('unit')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('Files: 4 passed, 0 not run'),
  });
  expect(takeRuns()).toEqual(['fails', 'hangs', 'strays']);
  expect((await soak('unit')).exitCode).toBe(0);
  expect(takeRuns()).toEqual([]);

  const edits =
    "import { writeFileSync as w } from 'node:fs'; import { it } from 'vitest'; it('x', () => w('new', ''));";
  writeFileSync(join(cwd, 'test/edits.test.ts'), edits);
  expect(await soak('test/edits.test.ts')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/Failed: none\nSome files have no result/),
  });
});

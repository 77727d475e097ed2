/** Builds a copy of lvsctl whose agent counts as a new release. */
import { appendFile, cp, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';

const ROOT = resolve(import.meta.dirname, '../..');

/** Copies this package and modifies the given bundles. Returns the folder, which is removed when the test ends. */
export async function buildNextVersion(changed: readonly string[]): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-next-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const part of ['bin', 'dist', 'package.json']) {
    await cp(join(ROOT, part), join(folder, part), { recursive: true });
  }
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  for (const bundle of changed) await appendFile(join(folder, 'dist', bundle), `// ${folder}\n`);
  return folder;
}

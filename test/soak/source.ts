/** Identifies the source that a result of the soak belongs to. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { getStep, hasTag, isTestFile } from './files.ts';

/** They select another program, or other cases. */
const VARIABLES = ['LVSCTL_TEST_PROGRAM', 'LVSCTL_TEST_SEED'];

const hashes = new Map<string, string>();

/** Lists the files of a checkout that Git does not ignore, whether they are committed or not. */
export function listSourceFiles(root: string): string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const files = execFileSync('git', args, { cwd: root, encoding: 'utf8', timeout: 60_000 }).split('\0');
  const isFile = (file: string) => lstatSync(join(root, file), { throwIfNoEntry: false })?.isDirectory() === false;
  return [...new Set(files)].filter(isFile).sort();
}

function hashFile(path: string): string {
  const stat = lstatSync(path);
  return hashes.getOrInsertComputed(`${path} ${stat.ino} ${stat.ctimeMs} ${stat.size}`, () =>
    hash('sha256', stat.isSymbolicLink() ? readlinkSync(path) : readFileSync(path)),
  );
}

/**
 * Reads the checkout, and returns a function that gives the hash of the source of a test file or a benchmark. The slow
 * ones read no other test file, and the manual only with the tag `manual`, so the repair of one test or of a page does
 * not cost the results of the others.
 */
export function readSource(root: string): (name: string) => string {
  const files = new Map(listSourceFiles(root).map((file) => [file, hashFile(join(root, file))]));
  const settings = VARIABLES.map((name) => process.env[name]);
  const hashWithout = (isUnused: (file: string) => boolean) =>
    hash('sha256', JSON.stringify([settings, [...files].filter(([file]) => !isUnused(file))]));
  const whole = hashWithout(() => false);
  const withManual = hashWithout(isTestFile);
  const withoutManual = hashWithout((file) => isTestFile(file) || /^(docs\/|README\.md$)/.test(file));
  return (name) => {
    if (!['lab', 'benchmarks'].includes(getStep(name))) return whole;
    return hash('sha256', `${hasTag(root, name, 'manual') ? withManual : withoutManual} ${files.get(name)}`);
  };
}

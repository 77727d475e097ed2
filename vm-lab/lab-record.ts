/** What a lab that is up tells later commands: a small file, written when every machine had answered. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import type { LabPaths } from './lab-paths.ts';
import { isProfile, type Profile } from './layout.ts';

export interface LabRecord {
  readonly profile: Profile;
  /** The image that the disks are layers of. */
  readonly image: string;
}

export async function writeRecord(paths: LabPaths, record: LabRecord): Promise<void> {
  await writeFile(`${paths.upFile}.new`, `${JSON.stringify(record)}\n`);
  await rename(`${paths.upFile}.new`, paths.upFile);
}

/** Nothing when the lab is not up, or not yet. */
export async function readRecord(paths: LabPaths): Promise<LabRecord | undefined> {
  try {
    const { profile, image } = JSON.parse(await readFile(paths.upFile, 'utf8'));
    return isProfile(profile) && typeof image === 'string' ? { profile, image } : undefined;
  } catch {
    return undefined;
  }
}

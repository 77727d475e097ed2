/**
 * Reads and writes up.json, the file from which later commands learn the settings of a running lab. The file is written
 * after all machines have booted.
 */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { isProfile, type Profile } from './hosts-and-addresses.ts';
import type { LabPaths } from './lab-paths.ts';

export interface LabState {
  readonly profile: Profile;
  /** Path of the base image of the machines' disks. */
  readonly image: string;
}

export async function writeLabState(paths: LabPaths, record: LabState): Promise<void> {
  await writeFile(`${paths.upFile}.new`, `${JSON.stringify(record)}\n`);
  await rename(`${paths.upFile}.new`, paths.upFile);
}

/**
 * Reads the lab's state file, up.json. Returns undefined if the file is missing or invalid, for example while the lab
 * is still starting. Does not check whether the lab is still running.
 */
export async function readLabState(paths: LabPaths): Promise<LabState | undefined> {
  try {
    const { profile, image } = JSON.parse(await readFile(paths.upFile, 'utf8'));
    return isProfile(profile) && typeof image === 'string' ? { profile, image } : undefined;
  } catch {
    return undefined;
  }
}

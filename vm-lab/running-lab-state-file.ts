/**
 * Reads and writes up.json, the file from which later commands learn the settings of a running lab. The file is written
 * after all machines have booted.
 */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { isProfile } from './hosts-and-addresses.ts';
import type { LabPaths } from './lab-paths.ts';
import { DEFAULT_SETTINGS, type LabSettings } from './lab-settings.ts';

export interface LabState extends LabSettings {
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
    // Release 0.1.0 stored only the profile and the image.
    const state = { ...DEFAULT_SETTINGS, ...JSON.parse(await readFile(paths.upFile, 'utf8')) };
    return isProfile(state.profile) && typeof state.image === 'string' ? state : undefined;
  } catch {
    return undefined;
  }
}

/** What the soak needs to know about a test file. A benchmark counts as the file `benchmarks/NAME`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_SETTINGS, type LabSettings } from '../../vm-lab/lab-settings.ts';

/** The only lab file of `npm test`. */
export const STORY = 'test/lab/story.test.ts';

/** Files that `npm test` runs only if they are named on the command line. */
export const SOAK_ONLY = {
  scenarios: [
    'apply-interrupted',
    'apply-verification',
    'arm64-release',
    'history',
    'host-removal',
    'included-files',
    'inventories-with-ansible',
    'maintain-interrupted',
    'maintain-results',
    'old-bird',
    'ownership',
    'play-drains',
    'site-playbooks',
    'soak-interrupted',
    'ssh-passwords',
    'ssh-tokens',
    'unresponsive-director',
    'uutils',
  ],
  netns: [
    'dead-gateway',
    'refusal-rules',
    'sessions',
    'sync-echo',
    'vrrp-invalid-input',
    'vrrp-many-instances',
    'vrrp-pinned',
    'vrrp-virtual-mac',
  ],
};

export const isTestFile = (word: string) => /\.test\.tsx?$/.test(word);

export function getStep(name: string): string {
  return /^(?:test\/)?(scenarios|netns|realtime|lab|benchmarks)\//.exec(name)?.[1] ?? 'unit';
}

export function hasTag(root: string, name: string, tag: 'alone' | 'manual'): boolean {
  return isTestFile(name) && readFileSync(join(root, name), 'utf8').includes(`\n// @module-tag ${tag}\n`);
}

/** Returns settings for each disk image that a lab file boots. The images must exist before its sandbox starts. */
export function listImageSettings(root: string, file: string): LabSettings[] {
  const text = readFileSync(join(root, file), 'utf8');
  if (text.includes("backend: 'qemu'")) return [{ ...DEFAULT_SETTINGS, backend: 'qemu' }];
  return [
    DEFAULT_SETTINGS,
    ...(text.includes('hasDatabases: true') ? [{ ...DEFAULT_SETTINGS, hasDatabases: true }] : []),
  ];
}

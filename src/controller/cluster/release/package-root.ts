/**
 * Locates the lvsctl package folder, in a clone or an npm installation. The bundle and the sources are at different
 * depths in it.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** @throws Error if no parent folder is an lvsctl package, which means that the installation is broken */
export function findPackageRoot(from: string = import.meta.dirname): string {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json')) && existsSync(join(folder, 'bin', 'lvsctl'))) return folder;
    if (folder === dirname(folder)) throw new Error(`cannot find the lvsctl package folder above ${from}`);
  }
}

/**
 * Locates the lvsctl package folder, in a Git clone or an npm installation. It searches upwards, because the bundled
 * code and the source files are at different depths below that folder.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Returns the root folder of the lvsctl package, searching upwards from the folder `from`.
 * @throws Error if no parent folder is an lvsctl package, which means that the installation is broken
 */
export function findPackageRoot(from: string = import.meta.dirname): string {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json')) && existsSync(join(folder, 'bin', 'lvsctl'))) return folder;
    if (folder === dirname(folder)) throw new Error(`cannot find the lvsctl package folder above ${from}`);
  }
}

/**
 * Builds the Debian base image and caches it under a hash of its inputs. Each machine's disk is a copy-on-write layer
 * over this image.
 */

import { createHash } from 'node:crypto';
import { access, mkdir, mkdtemp, readdir, rename, stat, writeFile } from 'node:fs/promises';
import { dirname, extname, join } from 'node:path';
import { execa } from 'execa';
import { withFileLock } from './file-lock.ts';
import { SEARCH_PATH } from './host-packages.ts';
import { addDatabases, buildUmlRecipe, type ImageRecipe, QEMU_RECIPE } from './image-recipes.ts';
import { LabError } from './lab-error.ts';
import { getCacheDir, getLabPaths, getLabsDir } from './lab-paths.ts';
import { DEFAULT_SETTINGS, type LabSettings } from './lab-settings.ts';
import { checkIdRanges } from './prerequisites.ts';
import type { ProgressReporter } from './progress.ts';
import { readLabState } from './running-lab-state-file.ts';

/**
 * The disk size of a lab machine. It leaves room for several agent releases on a director. The image file is sparse, so
 * unused space takes no room on the local disk.
 */
const DISK_SIZE = '3G';
const KERNEL = '/usr/bin/linux.uml';
const MODULES = '/usr/lib/uml/modules';

/** Returns the path of the image, building it if it is not cached. Concurrent callers wait for a single build. */
export async function ensureImage(
  progress: ProgressReporter,
  { backend, hasDatabases }: LabSettings = DEFAULT_SETTINGS,
): Promise<string> {
  const base = backend === 'qemu' ? QEMU_RECIPE : buildUmlRecipe(join(MODULES, await readKernelVersion()));
  const recipe = hasDatabases ? addDatabases(base) : base;
  const path = join(getCacheDir(), `${await hashImageInputs(recipe)}.img`);
  if (await exists(path)) return path;
  await checkIdRanges();
  await mkdir(getCacheDir(), { recursive: true });
  progress.update('image', 'waiting for any other image build to finish');
  await withFileLock(join(getCacheDir(), 'build.lock'), async () => {
    if (!(await exists(path))) await build(path, recipe, progress);
  });
  return path;
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

async function build(path: string, recipe: ImageRecipe, progress: ProgressReporter): Promise<void> {
  await pruneCache();
  const workDir = await mkdtemp(join(getCacheDir(), 'build-'));
  try {
    const tar = await buildTar(workDir, recipe, progress);
    progress.update('image', 'creating the disk image');
    await makeDisk(workDir, tar, recipe);
    for (const name of (await readdir(workDir)).filter((file) => file.startsWith('disk.')))
      await rename(join(workDir, name), `${path}${extname(name)}`);
    // Never modify an existing image. Each copy-on-write disk records the modification time of its base image, and
    // would become invalid if that time changed.
    await rename(join(workDir, 'disk'), path);
    progress.done('image', `built: ${path}`);
  } finally {
    await execa('rm', ['-rf', workDir], { reject: false });
  }
}

/**
 * Removes unused VM images and the leftovers of interrupted builds from the cache. An image is in use if a lab's state
 * file (up.json) names it. A lab writes that file only after it has booted, so files that were accessed in the last day
 * are kept too.
 */
async function pruneCache(): Promise<void> {
  const names = await readdir(getCacheDir());
  const labs = await readdir(getLabsDir()).catch(() => []);
  const records = await Promise.all(labs.map((name) => readLabState(getLabPaths(name)).catch(() => undefined)));
  for (const path of names.map((name) => join(getCacheDir(), name))) {
    // The kernel and the initramfs of an image are kept for as long as the image.
    const owner = path.replace(/\.img\.\w+$/, '.img');
    const { atimeMs = 0, mtimeMs = 0 } = (await stat(owner).catch(() => undefined)) ?? {};
    const isOld = Date.now() - Math.max(atimeMs, mtimeMs) > 86_400_000;
    if (isOld && !records.some((record) => record?.image === owner)) await runAsMappedRoot(['rm', '-rf', path]);
  }
}

/** Hashes all inputs of the image: its recipe, and the User-Mode Linux kernel whose modules it contains. */
async function hashImageInputs(recipe: ImageRecipe): Promise<string> {
  const kernelSize = recipe.modules === null ? 0 : (await stat(KERNEL)).size;
  const inputs = JSON.stringify([recipe, DISK_SIZE, kernelSize]);
  return createHash('sha256').update(inputs).digest('hex').slice(0, 16);
}

async function readKernelVersion(): Promise<string> {
  const [version] = (await readdir(MODULES)).sort().reverse();
  if (version === undefined)
    throw new LabError(`no kernel modules found in ${MODULES}; reinstall the package user-mode-linux`);
  return version;
}

/**
 * Builds the root file system as a tar archive, which preserves file ownership. For a non-root user, mmdebstrap creates
 * its own user namespace.
 */
async function buildTar(workDir: string, recipe: ImageRecipe, progress: ProgressReporter): Promise<string> {
  const { suite, packages, earlyFiles, files, modules, customize } = recipe;
  const tar = join(workDir, 'root.tar');
  const hooks = [
    `tar-in ${await packFiles(join(workDir, 'files'), files)} /`,
    ...(modules === null ? [] : ['mkdir -p "$1/usr/lib/modules"', `copy-in ${modules} /usr/lib/modules/`]),
    `chroot "$1" sh -c '${customize.replaceAll("'", "'\\''")}'`,
  ];
  const build = execa(
    'mmdebstrap',
    [
      '--variant=minbase',
      `--include=${packages.join(',')}`,
      `--essential-hook=tar-in ${await packFiles(join(workDir, 'early'), earlyFiles)} /`,
      ...hooks.map((hook) => `--customize-hook=${hook}`),
      '--dpkgopt=force-unsafe-io',
      '--dpkgopt=path-exclude=/usr/share/doc/*',
      '--dpkgopt=path-exclude=/usr/share/man/*',
      '--dpkgopt=path-exclude=/usr/share/locale/*',
      suite,
      tar,
    ],
    { stdin: 'ignore', all: true, reject: false, env: { PATH: SEARCH_PATH } },
  );
  for await (const line of build.iterable({ from: 'all' })) {
    const [, step] = /^I: ((?:running apt|downloading|extracting|installing|creating).*)/.exec(String(line)) ?? [];
    if (step !== undefined) progress.update('image', step);
  }
  const result = await build;
  if (result.failed) {
    throw new LabError('cannot build the lab image: mmdebstrap failed', {
      hints: result.all.trim().split('\n').slice(-5),
    });
  }
  return tar;
}

async function packFiles(root: string, files: ImageRecipe['files']): Promise<string> {
  await mkdir(root);
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  }
  const tar = `${root}.tar`;
  // Give tar only file paths, because a directory entry in the archive would overwrite the owner and mode of that
  // directory in the image.
  const paths = Object.keys(files).map((path) => `.${path}\n`);
  await execa('tar', ['-cf', tar, '--owner=0', '--group=0', '--mode=0644', '-C', root, '-T', '-'], {
    input: paths.join(''),
  });
  return tar;
}

/**
 * Creates the ext4 disk image from the tar archive. For a non-root user, the commands run in a user namespace with
 * subordinate IDs, to preserve file ownership.
 */
async function makeDisk(workDir: string, tar: string, { finish }: ImageRecipe): Promise<void> {
  const script = `set -eu
umask 022
root=$1/root disk=$1/disk
trap 'rm -rf "$root"' EXIT
mkdir "$root"
tar -xf "$2" -C "$root" --exclude='./dev/*' --numeric-owner
truncate -s ${DISK_SIZE} "$disk"
mkfs.ext4 -q -m 0 -J size=16 -E lazy_itable_init=0,nodiscard -d "$root" "$disk"
${finish}`;
  await runAsMappedRoot(['sh', '-c', script, 'sh', workDir, tar]);
}

async function runAsMappedRoot(command: readonly string[]): Promise<void> {
  const prefix = process.getuid?.() === 0 ? [] : ['unshare', '--user', '--map-root-user', '--map-auto'];
  const [file = '', ...args] = [...prefix, ...command];
  await execa(file, args, { env: { PATH: SEARCH_PATH } });
}

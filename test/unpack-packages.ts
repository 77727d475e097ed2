/** Unpacks Debian packages into the cache instead of installing them, so that this machine stays as it is. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { withFileLock } from '../vm-lab/file-lock.ts';
import { withMachineNetwork } from './sandbox/sandbox.ts';

const CACHE = resolve(import.meta.dirname, '../.cache');
const TIMEOUT_MS = 300_000;

/** apt-get keeps its lists and its cache in the current folder, because the machine's are read-only. */
const PRELUDE = `mkdir -p lists/partial
get() { apt-get -q -o Dir::State::lists="$PWD/lists" -o Dir::Cache="$PWD" -o APT::Sandbox::User=root $options "$@"; }`;

/**
 * The folders /lib and /sbin are links into /usr on a host, but not in every package. One call downloads all packages,
 * because each start of apt-get takes seconds.
 */
const UNPACK_SCRIPT = `options="-o Dir::State::status=\${LVSCTL_TEST_MACHINE-}/var/lib/dpkg/status"
get update
get install --simulate --no-install-recommends "$@" >plan
mkdir -p root/usr/lib root/usr/sbin root/usr/bin root/etc
for name in lib sbin bin; do ln -s usr/$name root/$name; done
names=$(awk '$1 == "Inst" { print $2 }' plan)
[ -z "$names" ] || get download $names
for name in $names; do
  dpkg-deb --fsys-tarfile "$name"_*.deb | tar -x --keep-directory-symlink -C root
done`;

const SUITE_SCRIPT = `echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian $1 main" >sources
options="-o Dir::Etc::sourcelist=$PWD/sources -o Dir::Etc::sourceparts=- -o Dir::State::status=/dev/null"
shift
get update
get download "$@"
for name; do dpkg-deb -x "$name"_*.deb root; done`;

/** Returns a folder with the files of the packages, and of those dependencies that this machine lacks. */
export function unpackPackages(names: readonly string[]) {
  return unpack(UNPACK_SCRIPT, names);
}

/** Returns a folder with the files of packages from another release of Debian, without their dependencies. */
export function unpackFromSuite(suite: string, ...names: string[]) {
  return unpack(SUITE_SCRIPT, [suite, ...names]);
}

/** Many concurrent tests need the same folder. The lock lets one of them make it, while the others wait. */
async function unpack(script: string, names: readonly string[]) {
  const folder = join(CACHE, `packages-${names.join('-')}`);
  if (existsSync(folder)) return folder;
  await mkdir(CACHE, { recursive: true });
  await withFileLock(`${folder}.lock`, async () => {
    if (existsSync(folder)) return;
    const temporary = await mkdtemp(`${folder}-`);
    try {
      await execa(...withMachineNetwork('sh', ['-euc', `${PRELUDE}\n${script}`, 'sh', ...names]), {
        cwd: temporary,
        timeout: TIMEOUT_MS,
      });
      await rename(join(temporary, 'root'), folder);
    } finally {
      await rm(temporary, { recursive: true, force: true });
    }
  });
  return folder;
}

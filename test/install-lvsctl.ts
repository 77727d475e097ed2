/** Installs this checkout, with its uncommitted changes, by the commands in the README and the manual. */
import { globSync, readFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { withMachineNetwork } from './sandbox/sandbox.ts';
import { listSourceFiles } from './soak/source.ts';
import { unpackFromSuite } from './unpack-packages.ts';

const ROOT = resolve(import.meta.dirname, '..');
const TIMEOUT_MS = 900_000;
export const SYSTEM_PATH = '/usr/local/bin:/usr/bin:/bin';

/** The user `nobody`, who has no cross compiler, runs the script in `$HOME`. */
const AS_NOBODY = `for compiler in /usr/bin/*-linux-gnu-gcc; do
  [ "$compiler" -ef /usr/bin/cc ] || mount --bind /dev/null "$compiler"
done
chown -R nobody: "$HOME"
cd "$HOME"
exec setpriv --reuid=nobody --regid=nogroup --clear-groups sh -ec "$0"`;

function findCommand(page: string, start: string) {
  const line = readFileSync(join(ROOT, page), 'utf8')
    .split('\n')
    .find((text) => text.startsWith(start));
  if (line === undefined) throw new Error(`${page} has no command that starts with: ${start}`);
  return line.replace(/ +#.*/, '');
}

/** Puts an npm release and the pinned Node.js where `nobody` can run them. */
async function installNpm(version: number, home: string) {
  const args = ['install', '--global', '--prefix', join(home, 'npm'), `npm@${version}`];
  await execa(...withMachineNetwork('npm', args), { timeout: TIMEOUT_MS });
  await cp(process.execPath, join(home, 'npm/bin/node'));
  return join(home, 'npm/bin');
}

/** Returns the include path for the C headers of Debian 13. They are newer than the glibc of the lab's machines. */
async function copyNewerHeaders(home: string) {
  await cp(join(await unpackFromSuite('trixie', 'libc6-dev'), 'usr/include'), join(home, 'include'), {
    recursive: true,
  });
  return [join(home, 'include'), ...globSync(join(home, 'include/*-linux-gnu'))].join(':');
}

/** Makes a repository whose one commit has the files of this checkout. */
async function commitCheckout(folder: string) {
  for (const file of listSourceFiles(ROOT)) await cp(join(ROOT, file), join(folder, file), { verbatimSymlinks: true });
  const script = 'git init -q && git add -Af && git -c user.name=test -c user.email=test@localhost commit -qm Source';
  await execa('sh', ['-c', script], { cwd: folder, timeout: TIMEOUT_MS });
}

/** Returns the path of the installed program. The clone is deleted, so that the installation cannot depend on it. */
export async function installLvsctl(source: 'tarball' | 'git', npmVersion: number, home: string) {
  await commitCheckout(join(home, 'lvsctl'));
  // `sh -e` ignores a failure before `&&`, but not that of a subshell.
  const install =
    source === 'git'
      ? findCommand('docs/reference/platforms.md', 'npm install -g --install-links').replace(
          'URL',
          `file://${home}/lvsctl`,
        )
      : `(cd lvsctl; ${findCommand('README.md', 'npm pack')})`;
  const linkManual = npmVersion >= 12 ? findCommand('docs/reference/platforms.md', 'mkdir -p ~/.local/share/man') : ':';
  const { stdout: registry } = await execa('npm', ['config', 'get', 'registry'], { cwd: home });
  const kept = Object.entries(process.env).filter(([name]) =>
    /^(https?_proxy|no_proxy|NODE_EXTRA_CA_CERTS)$/i.test(name),
  );
  const env = {
    ...Object.fromEntries(kept),
    HOME: home,
    PATH: `${await installNpm(npmVersion, home)}:${SYSTEM_PATH}`,
    C_INCLUDE_PATH: await copyNewerHeaders(home),
    npm_config_registry: registry,
  };
  const options = { env, extendEnv: false, all: true, timeout: TIMEOUT_MS };
  const args = ['--mount', 'sh', '-ec', AS_NOBODY, `${install}; ${linkManual}; rm -rf lvsctl`];
  const { all } = await execa(...withMachineNetwork('unshare', args), options);
  return { program: join(home, '.local/bin/lvsctl'), output: all };
}

/** Tests package, apt, dnf and yum with stand-in package managers, and with the real apt-get in check mode. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../transport/ssh/sshd-fixture.ts';
import { play } from '../local-hosts.ts';

const root = mkdtempSync(join(tmpdir(), 'lvsctl-packages-'));
afterAll(() => rmSync(root, { recursive: true }));

/** The host has only the package `old`. A call that is not a query changes the list, if the file `pending` exists. */
const QUERY = `for last; do :; done
case $last in
  old) echo "$FOUND" ;;
  -qa | -v | -Q | *Version*) cat "$STATE/installed" ;;
  *) exit 1 ;;
esac`;
const MANAGER = `words=
while [ $# != 0 ]; do
  case $1 in -o) shift; case $1 in *Purge* | *Automatic* | *Recommends*) words="$words $1" ;; esac ;; -q | -y | -n | --noconfirm | --setopt=*) ;; *) words="$words $1" ;; esac
  shift
done
echo "\${0##*/}$words" >>"$STATE/calls"
[ -e "$STATE/broken" ] && { echo 'no space left' >&2; exit 1; }
[ -e "$STATE/pending" ] || exit 0
case $words in *check-update*) exit 100 ;; *) echo new >>"$STATE/installed" ;; esac`;

interface HostOptions {
  readonly flags?: readonly ('pending' | 'broken')[];
  readonly check?: boolean;
}

/** Runs the task with a PATH that has no real package manager. */
async function runTask(manager: string, task: string, { flags = ['pending'], check = false }: HostOptions = {}) {
  const folder = mkdtempSync(join(root, 'host-'));
  const write = (name: string, text: string) =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  for (const tool of ['cat', 'sed', 'grep', 'sort', 'cksum', 'stat', 'date'])
    symlinkSync(['/usr/bin', '/bin'].map((path) => join(path, tool)).find(existsSync) ?? '', join(folder, tool));
  for (const name of ['installed', 'calls', ...flags]) writeFileSync(join(folder, name), '');
  write(manager, `case $1 in info | -Q) ${QUERY}; exit ;; esac\n${MANAGER}`);
  write('dpkg-query', `FOUND='installed 1'\n${QUERY}`);
  write('rpm', `FOUND=old-1\n${QUERY}`);
  const environment = JSON.stringify({ PATH: folder, STATE: folder });
  const { results, hosts } = await play(`- { hosts: all, environment: ${environment}, tasks: [${task}] }`, { check });
  const calls = readFileSync(join(folder, 'calls'), 'utf8').split('\n').filter(Boolean);
  return { status: results[0]?.split(' ').at(-1), calls, failure: hosts[0]?.failure };
}

const EVERYTHING = "{ name: '*', state: latest }";

describe('with a stand-in package manager', () => {
  it.each([
    ['apt-get', `package: ${EVERYTHING}`, ['upgrade --with-new-pkgs']],
    ['dnf', `package: ${EVERYTHING}`, ['upgrade']],
    ['yum', `package: ${EVERYTHING}`, ['upgrade']],
    ['zypper', `package: ${EVERYTHING}`, ['update']],
    ['apk', `package: ${EVERYTHING}`, ['upgrade']],
    ['pacman', `package: ${EVERYTHING}`, ['-Su']],
    ['apt-get', `apt: ${EVERYTHING}`, ['upgrade --with-new-pkgs']],
    ['apt-get', 'apt: { update_cache: true, upgrade: dist }', ['update', 'dist-upgrade']],
    ['apt-get', 'apt: { upgrade: yes, autoremove: true }', ['upgrade APT::Get::AutomaticRemove=true --with-new-pkgs']],
    ['apt-get', 'apt: upgrade=full', ['dist-upgrade']],
    ['apt-get', 'apt: { name: [old, new], install_recommends: no }', ['install APT::Install-Recommends=false -- new']],
    ['apt-get', 'apt: { name: [old, new], state: latest, only_upgrade: true }', ['install -- old']],
    ['apt-get', "apt: { name: [old=1, old=2, 'php*'] }", ['install -- old=2 php*']],
    ['apt-get', 'apt: { pkg: [old, new], state: absent, purge: true }', ['remove APT::Get::Purge=true -- old']],
    ['apt-get', 'apt: { autoremove: true }', ['autoremove APT::Get::AutomaticRemove=true']],
    [
      'dnf',
      "dnf: { name: '*', state: latest, security: true, exclude: kernel*, update_cache: true }",
      ['clean expire-cache', 'makecache --exclude=kernel*', 'upgrade --exclude=kernel* --security'],
    ],
    ['dnf', 'dnf: { name: [old, new], state: latest }', ['upgrade old', 'install new']],
    ['dnf', 'yum: { name: [old, new], state: latest, update_only: true }', ['upgrade old']],
    ['yum', "yum: { name: [old, new, '@web'], state: removed }", ['remove old @web']],
  ])('%s runs for %s', async (manager, task, calls) => {
    expect(await runTask(manager, task)).toEqual({
      status: 'changed',
      calls: calls.map((call) => `${manager} ${call}`),
      failure: null,
    });
  });

  it('reports no change if the upgrade changed no package', async () => {
    expect(await runTask('dnf', `dnf: ${EVERYTHING}`, { flags: [] })).toMatchObject({ status: 'ok' });
  });

  it('only asks for updates in check mode', async () => {
    const task = "dnf: { name: '*', state: latest, update_cache: true }";
    expect(await runTask('dnf', task, { check: true })).toMatchObject({
      status: 'changed',
      calls: ['dnf check-update'],
    });
    expect(await runTask('dnf', task, { check: true, flags: [] })).toMatchObject({ status: 'ok' });
  });

  it.each([
    ['apt-get', "package: { name: '*' }", 'matches every package'],
    ['dnf', "dnf: { name: '*', state: absent }", 'matches every package'],
    ['dnf', "dnf: { name: ['*', new], state: latest }", 'matches every package'],
    ['dnf', "package: { name: '**', state: latest }", 'matches every package'],
    ['dnf', 'dnf: { name: [new, --allowerasing] }', 'not a package name'],
    ['dnf', 'apt: { upgrade: dist }', 'looked for apt-get'],
  ])('does not run %s for %s', async (manager, task, message) => {
    expect(await runTask(manager, task)).toEqual({
      status: 'failed',
      calls: [],
      failure: expect.stringContaining(message),
    });
  });

  it("fails with the package manager's message", async () => {
    const { failure } = await runTask('apt-get', 'apt: { upgrade: dist }', { flags: ['broken'] });
    expect(failure).toBe('apt: apt-get dist-upgrade failed: no space left');
  });
});

function createAptHost(installed = 'installed 1') {
  // The repository has version 1 of the installed package, and a second package that must stay uninstalled.
  const folder = mkdtempSync(join(root, 'apt-'));
  const entry = (name: string, version: string) => `Package: ${name}\nVersion: ${version}\nArchitecture: all\n`;
  for (const name of ['lists/partial', 'parts']) mkdirSync(join(folder, name), { recursive: true });
  writeFileSync(
    join(folder, 'Packages'),
    ['one', 'two'].map((name) => `${entry(name, '1')}Filename: ${name}.deb\nSize: 1\n`).join('\n'),
  );
  writeFileSync(join(folder, 'status'), `${entry('one', installed.slice(-1))}Status: install ok installed\n`);
  writeFileSync(join(folder, 'sources.list'), `deb [trusted=yes] file:${folder} ./\n`);
  writeFileSync(
    join(folder, 'apt.conf'),
    `Dir::State "${folder}"; Dir::State::status "${folder}/status"; Dir::Cache "${folder}"; Dir::Etc "${folder}"; Dir::Log "${folder}";\n`,
  );
  const environment = { APT_CONFIG: join(folder, 'apt.conf') };
  return { folder, environment };
}

it.each([
  [`package: ${EVERYTHING}`, 'ok', 'installed 1'],
  [`package: ${EVERYTHING}`, 'changed', 'installed 0'],
  ['apt: { upgrade: dist, autoremove: true, purge: true }', 'changed', 'installed 0'],
])('the real apt-get simulates %s as %s if version %s', { tags: ['apt-get'] }, async (task, status, installed) => {
  const { environment } = createAptHost(installed);
  execFileSync('apt-get', ['-q', 'update'], { env: { ...process.env, ...environment }, stdio: 'pipe' });
  const text = `- { hosts: all, environment: ${JSON.stringify(environment)}, tasks: [${task}] }`;
  const { results, hosts } = await play(text, { check: true });
  expect(results[0]?.split(' ').at(-1), String(hosts[0]?.failure)).toBe(status);
});

describe('the real apt-get update', { tags: ['apt-get', 'python3'] }, () => {
  async function update(environment, task: string) {
    const { hosts } = await play(`- { hosts: all, environment: ${JSON.stringify(environment)}, tasks: [${task}] }`);
    return hosts[0]?.failure;
  }

  it('fails the task if a mirror is down', async () => {
    const { folder, environment } = createAptHost();
    writeFileSync(join(folder, 'sources.list'), `deb http://127.0.0.1:${await freePort()}/ ./\n`);
    writeFileSync(join(folder, 'apt.conf'), 'Acquire::Retries::Delay "false"; Acquire::http::Proxy "DIRECT";\n', {
      flag: 'a',
    });
    expect(await update(environment, 'apt: { update_cache: true }')).toContain('cannot update the package lists');
  });

  it('waits for the lock of the lists until lock_timeout, also in the module package', async () => {
    const { folder, environment } = createAptHost();
    const hold =
      'import fcntl, sys; f = open(sys.argv[1], "w"); fcntl.lockf(f, fcntl.LOCK_EX); print(flush=True); input()';
    const holder = spawn('python3', ['-c', hold, join(folder, 'lists/lock')]);
    onTestFinished(() => void holder.kill());
    await once(holder.stdout, 'data');
    const patient = update(environment, 'package: { name: [], update_cache: true }');
    expect(await update(environment, 'apt: { update_cache: true, lock_timeout: 2 }')).toContain('cannot update');
    holder.kill();
    expect(await patient).toBeNull();
  });
});

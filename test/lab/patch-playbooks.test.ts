/** Runs the two patch playbooks with their defaults, against an apt repository on each host. */
import { resolve } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { apply, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, runOnAll } from './layout-commands.ts';

const MACHINES = ['lb1', 'lb2', 'web1', 'web2'] as const;
const lab = labForTests({ machines: MACHINES });

/**
 * As with Debian's kernel, the upgrade of the meta package needs a package with a new name. The lab always boots the same
 * kernel, so the new file has the version of that one.
 */
const CREATE_REPOSITORY = `set -e
mkdir -p /srv/repository /srv/image/boot && cd /srv/repository
build() {
  mkdir -p ../$1/DEBIAN
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: lab\\nDescription: test\\n%b' "$2" "$3" "$4" >../$1/DEBIAN/control
  dpkg-deb -b ../$1 $1.deb >/dev/null
  { cat ../$1/DEBIAN/control; echo "Filename: ./$1.deb"; echo "Size: $(wc -c <$1.deb)"; echo "SHA256: $(sha256sum <$1.deb | cut -c -64)"; echo; } >>Packages
}
touch /srv/image/boot/vmlinuz-$(uname -r)
build image lab-kernel-99 1
build old lab-kernel 1
build new lab-kernel 2 'Depends: lab-kernel-99\\n'
dpkg -i old.deb >/dev/null
rm -f /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/*proxy*
echo 'deb [trusted=yes] http://127.0.0.1:8000/ ./' >/etc/apt/sources.list`;
const SERVE = `systemd-run -q python3 -m http.server -b 127.0.0.1 -d /srv/repository 8000
curl -sf --retry 30 --retry-delay 1 --retry-connrefused -o /dev/null http://127.0.0.1:8000/Packages`;

const readHost = async (machine) =>
  (await sh(lab(), machine, "cat /proc/sys/kernel/random/boot_id; dpkg-query -W 'lab-kernel*' | xargs")).split('\n');

beforeAll(async () => {
  await runOnAll(lab(), MACHINES, CREATE_REPOSITORY);
  await apply(lab(), 'dr');
}, 600_000);

describe.each([
  ['rolling-maintenance', 'web1'],
  ['failover-and-patch-directors', 'lb2'],
] as const)('%s.yaml', { timeout: 600_000 }, (name, host) => {
  const path = resolve(import.meta.dirname, `../../playbooks/${name}.yaml`);
  const play = (...args) => lvsctl(lab(), ['play', path, '-t', topologyPath('dr'), '--limit', host, ...args]);

  async function expectFailure(message, ...args) {
    const { exitCode, stdout, stderr } = await play(...args);
    expect([exitCode, stdout + stderr]).toEqual([3, expect.stringContaining(message)]);
    return stdout + stderr;
  }

  it('fails and changes nothing while the repository is down', async () => {
    const [boot] = await readHost(host);
    await expectFailure('needed, always or never', '-e', 'reboot=yes');
    await expectFailure('cannot update the package lists');
    expect(await readHost(host)).toEqual([boot, 'lab-kernel 1']);
  });

  it('installs a new kernel, and reboots once', async () => {
    const [boot] = await readHost(host);
    await sh(lab(), host, SERVE);
    expect(requireSuccess(await play())).not.toContain('WARNING');
    const [nextBoot, packages] = await readHost(host);
    expect([nextBoot === boot, packages]).toEqual([false, 'lab-kernel 2 lab-kernel-99 1']);
    await sh(lab(), host, SERVE);
    requireSuccess(await play());
    expect((await readHost(host))[0]).toBe(nextBoot);
  });

  // Both playbooks import the same tasks, so the other cases need only one of them.
  if (host !== 'web1') return;

  it('warns of a new kernel if it may not reboot', async () => {
    const [boot] = await readHost(host);
    const printed = requireSuccess(await play('-e', 'update="touch /boot/vmlinuz-99.0.0-1-lab" reboot=no'));
    expect(printed).toContain('WARNING: the kernel 99.0.0-1-lab is installed, but an older one runs');
    expect((await readHost(host))[0]).toBe(boot);
  });

  it('fails if the host boots the old kernel, and keeps that kernel with the printed option', async () => {
    const printed = await expectFailure('the kernel 99.0.0-1-lab is installed, but the host has booted an older one');
    const [boot] = await readHost(host);
    await sh(lab(), host, SERVE);
    requireSuccess(await play('-e', /add: -e '(.*?)'/.exec(printed)[1]));
    expect((await readHost(host))[0]).toBe(boot);
  });
});

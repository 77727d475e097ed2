/** Runs the two patch playbooks with their defaults, against an apt repository on each host. */
import { resolve } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { apply, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess, runOnAll } from './layout-commands.ts';

const MACHINES = ['lb1', 'lb2', 'web1', 'web2'] as const;
const lab = labForTests({ fresh: true, machines: MACHINES });

/** As with Debian's kernel, the upgrade of the meta package needs a package with a new name. */
const CREATE_REPOSITORY = `set -e
mkdir -p /srv/repository /srv/image/boot && cd /srv/repository
build() {
  mkdir -p ../$1/DEBIAN
  printf 'Package: %s\\nVersion: %s\\nArchitecture: all\\nMaintainer: lab\\nDescription: test\\n%b' "$2" "$3" "$4" >../$1/DEBIAN/control
  dpkg-deb -b ../$1 $1.deb >/dev/null
  { cat ../$1/DEBIAN/control; echo "Filename: ./$1.deb"; echo "Size: $(wc -c <$1.deb)"; echo "SHA256: $(sha256sum <$1.deb | cut -c -64)"; echo; } >>Packages
}
touch /srv/image/boot/vmlinuz-99.0.0-1-lab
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

it.each([
  ['rolling-maintenance', 'web1'],
  ['failover-and-patch-directors', 'lb2'],
] as const)(
  '%s.yaml fails while the repository is down, and then installs a new kernel and reboots',
  async (name, host) => {
    const path = resolve(import.meta.dirname, `../../playbooks/${name}.yaml`);
    const play = (...args: string[]) =>
      lvsctl(lab(), ['play', path, '-t', topologyPath('dr'), '--limit', host, ...args]);
    const [boot] = await readHost(host);
    const mistyped = await play('-e', 'reboot=yes');
    expect([mistyped.exitCode, mistyped.stdout + mistyped.stderr]).toEqual([
      3,
      expect.stringContaining('needed, always or never'),
    ]);

    const failed = await play();
    expect([failed.exitCode, failed.stdout + failed.stderr]).toEqual([
      3,
      expect.stringContaining('cannot update the package lists'),
    ]);
    expect(await readHost(host)).toEqual([boot, 'lab-kernel 1']);

    await sh(lab(), host, SERVE);
    // The lab boots its own kernel, like a boot loader that is set to an old one.
    const printed = requireSuccess(await play());
    console.log(printed);
    expect(printed).toContain('the kernel 99.0.0-1-lab is installed, but an older one runs');
    const [nextBoot, packages] = await readHost(host);
    expect([nextBoot === boot, packages]).toEqual([false, 'lab-kernel 2 lab-kernel-99 1']);

    requireSuccess(await play('-e', '{"update": "touch /updated", "needs_reboot": "false"}'));
    await sh(lab(), host, `rm /updated /boot/vmlinuz-99*; ${SERVE}`);
    expect(requireSuccess(await play())).not.toContain('WARNING');
    expect((await readHost(host))[0]).toBe(nextBoot);
  },
  900_000,
);

/** What each backend adds to the common contents of the lab image. Changing any of these values causes a rebuild. */
import { buildImageFiles, CUSTOMIZE_SCRIPT, IMAGE_PACKAGES } from './image-files.ts';
import { DISK_HEARTBEAT_FILES } from './lost-disk-interrupt-workaround.ts';

export interface ImageRecipe {
  readonly suite: string;
  readonly packages: readonly string[];
  /** Files that must exist before the packages are installed, keyed by path. */
  readonly earlyFiles: Readonly<Record<string, string>>;
  readonly files: Readonly<Record<string, string>>;
  /** A folder of kernel modules on this machine that is copied into the image. */
  readonly modules: string | null;
  /** Runs once as root inside the image. */
  readonly customize: string;
  /** Runs after the disk image `$disk` has been created from the folder `$root`. */
  readonly finish: string;
}

/** These units would slow down the boot. Starting a process is slow in User-Mode Linux: a fork takes about 10 ms. */
const UML_MASKED_UNITS = [
  'modprobe@.service',
  'systemd-udev-trigger.service',
  'systemd-remount-fs.service',
  'kmod-static-nodes.service',
];

/** @param modules - the folder with the modules of the User-Mode Linux kernel */
export function buildUmlRecipe(modules: string): ImageRecipe {
  return {
    suite: 'bookworm',
    packages: IMAGE_PACKAGES,
    earlyFiles: {},
    files: { ...buildImageFiles('/dev/ubdb'), ...DISK_HEARTBEAT_FILES },
    modules,
    customize: `${CUSTOMIZE_SCRIPT}# No distribution's kernel has bpfilter, and its helper makes every call of iptables wait.
find /usr/lib/modules -name 'bpfilter*' -delete
depmod "$(ls /usr/lib/modules)"
systemctl --quiet enable lab-disk.service
systemctl --quiet mask ${UML_MASKED_UNITS.join(' ')}
`,
    finish: '',
  };
}

const DATABASE_PACKAGES = [
  'redis-server',
  'redis-sentinel',
  'mariadb-server',
  'galera-4',
  'postgresql',
  'patroni',
  'python3-etcd',
  'etcd-server',
];

/** The databases have their own image, because they would make every build slower. Their units do not start at boot. */
export function addDatabases(recipe: ImageRecipe): ImageRecipe {
  return {
    ...recipe,
    packages: [...recipe.packages, ...DATABASE_PACKAGES],
    earlyFiles: { ...recipe.earlyFiles, '/etc/postgresql-common/createcluster.conf': 'create_main_cluster = false\n' },
    customize: `${recipe.customize}systemctl --quiet disable redis-server redis-sentinel mariadb postgresql patroni etcd\n`,
  };
}

const LABELS_FILE = '/etc/lab-selinux-labels';

/** pam_systemd is removed because it starts a user manager at each login, which takes seconds under emulation. */
const QEMU_CUSTOMIZE_SCRIPT = `${CUSTOMIZE_SCRIPT}systemctl --quiet disable firewalld.service NetworkManager.service
systemctl --quiet disable fapolicyd docker.service docker.socket containerd $(ls /usr/lib/systemd/system | grep -E '^(podman|netavark)[^@]*$')
systemctl --quiet mask serial-getty@.service systemd-firstboot.service
sed -i /pam_systemd/d /etc/pam.d/common-session
rm -f /.autorelabel
find / -xdev -print0 | xargs -0 matchpathcon -f /etc/selinux/default/contexts/files/file_contexts >${LABELS_FILE}
`;

/** The SELinux labels are written into the disk image, because only the real root may set them on this machine. */
const QEMU_FINISH_SCRIPT = String.raw`cp "$root"/boot/vmlinuz-* "$disk.vmlinuz"
cp "$root"/boot/initrd.img-* "$disk.initrd"
awk -F '\t' '$2 ~ /:/ { printf "ea_set \"%s\" security.selinux %s\n", $1, $2 }' "$root${LABELS_FILE}" |
  debugfs -w -f - "$disk" >/dev/null 2>&1
`;

export const QEMU_RECIPE: ImageRecipe = {
  suite: 'trixie',
  packages: [
    ...IMAGE_PACKAGES,
    'linux-image-amd64',
    'initramfs-tools',
    'zstd',
    'firewalld',
    'ufw',
    'network-manager',
    'selinux-policy-default',
    'selinux-utils',
    'policycoreutils',
    'fapolicyd',
    'docker.io',
    'docker-cli',
    'podman',
    'busybox-static',
    'dnf',
    'dnf-plugins-core',
    'rpm',
  ],
  // A small initramfs is quicker to build and to unpack.
  earlyFiles: {
    '/etc/initramfs-tools/conf.d/lab': 'MODULES=list\n',
    '/usr/share/initramfs-tools/modules.d/lab': 'virtio_pci\nvirtio_blk\nvirtio_net\nvirtio_rng\next4\n',
  },
  files: {
    ...buildImageFiles('/dev/vdb'),
    '/etc/systemd/system.conf.d/lab.conf': '[Manager]\nDefaultTimeoutStartSec=600\n',
    '/etc/systemd/system/lab-ready.service.d/qemu.conf': `[Unit]
After=firewalld.service NetworkManager-wait-online.service

[Service]
ExecStartPre=/bin/sh -c '! selinuxenabled || setenforce 1'
`,
  },
  modules: null,
  customize: QEMU_CUSTOMIZE_SCRIPT,
  finish: QEMU_FINISH_SCRIPT,
};

/**
 * The contents that the lab images of all backends share: Debian packages, the systemd unit that configures a machine
 * at first boot, and the nginx configuration. The image contains no part of lvsctl. The image is cached under a hash of
 * these values, so changing any of them causes a rebuild.
 */

export const IMAGE_PACKAGES = [
  'systemd-sysv',
  'udev',
  'dbus',
  'kmod',
  'procps',
  'iproute2',
  'iputils-ping',
  'iputils-arping',
  'ethtool',
  'openssh-server',
  'sudo',
  'ca-certificates',
  'openssl',
  'curl',
  'nginx-light',
  'socat',
  'python3',
  'libstdc++6',
  'libatomic1',
  'ipvsadm',
  'iptables',
  'nftables',
  'tcpdump',
  'conntrack',
  'conntrackd',
  'keepalived',
  'bird2',
  'frr',
  'vsftpd',
  'psmisc',
  'haproxy',
  'unbound',
] as const;

/**
 * The systemd units that are masked in the VM image. They would start background work during a test or slow down the
 * boot.
 */
const MASKED_UNITS = [
  'apt-daily.timer',
  'apt-daily-upgrade.timer',
  'dpkg-db-backup.timer',
  'e2scrub_all.timer',
  'fstrim.timer',
  'e2scrub_reap.service',
  'getty@.service',
  'systemd-pstore.service',
  'systemd-binfmt.service',
  'systemd-update-utmp.service',
  'dev-mqueue.mount',
  'sys-kernel-config.mount',
  'sys-fs-fuse-connections.mount',
  'systemd-journal-flush.service',
  'systemd-random-seed.service',
  'proc-sys-fs-binfmt_misc.automount',
  'systemd-ask-password-console.path',
  'systemd-ask-password-wall.path',
] as const;

/**
 * The systemd generators that are masked in the image. They run early in the boot, but only look for features that lab
 * machines never have.
 */
const MASKED_GENERATORS = [
  'bless-boot',
  'cryptsetup',
  'getty',
  'gpt-auto',
  'hibernate-resume',
  'integritysetup',
  'rc-local',
  'system-update',
  'veritysetup',
] as const;

/**
 * The systemd unit that applies a machine's individual settings. At first boot, it unpacks the archive on the second
 * disk (see first-boot-config-disk.ts). At every boot, it runs the boot script from that archive.
 */
function renderSeedUnit(seedDisk: string): string {
  return `[Unit]
Description=Identity and network of this lab machine
DefaultDependencies=no
After=systemd-remount-fs.service systemd-tmpfiles-setup-dev.service
Before=systemd-sysctl.service network-pre.target systemd-networkd.service sysinit.target
Wants=network-pre.target
Conflicts=shutdown.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -euc '[ -e /etc/lab/boot ] || tar -xf ${seedDisk} -C /; exec sh -eu /etc/lab/boot'

[Install]
WantedBy=sysinit.target
`;
}

/** The line that a machine prints on its console when it has finished booting. `lvsctl lab up` waits for this line. */
export const READY_MARKER = 'lab-machine-ready';

const READY_UNIT = `[Unit]
Description=Tells the console that SSH and nginx serve
After=lab-seed.service ssh.service nginx.service systemd-networkd.service
Requires=lab-seed.service

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'echo ${READY_MARKER} >/dev/console'

[Install]
WantedBy=multi-user.target
`;

/**
 * The nginx configuration of the lab's web servers. nginx listens on all IPv4 and IPv6 addresses, which covers the RIP
 * and any VIP. The keep-alive timeouts are longer than any test. /slow is a rate-limited download that takes about 30
 * s, and /big is the same file without a limit.
 */
const NGINX_CONFIG = `server {
  listen 80 default_server;
  listen [::]:80 default_server;
  listen 443 ssl default_server;
  listen [::]:443 ssl default_server;
  ssl_certificate /etc/nginx/lab.crt;
  ssl_certificate_key /etc/nginx/lab.key;
  access_log off;
  keepalive_timeout 1h;
  keepalive_requests 1000000;
  send_timeout 1h;
  add_header X-Host $hostname always;
  add_header X-Client $remote_addr always;
  default_type text/plain;
  location = / { return 200 "$hostname\\n"; }
  location = /index.html { return 200 "$hostname\\n"; }
  location = /big { alias /srv/lab/big; }
  location = /slow { alias /srv/lab/big; limit_rate 2m; }
}
`;

/**
 * A systemd drop-in that skips a server's configuration test. Debian's units run this test before they start the
 * server, and the test doubles the start-up time.
 */
const SKIP_CONFIG_TEST = '[Service]\nExecStartPre=\n';

/** Returns the contents of the files that are added to the image, keyed by path. */
export function buildImageFiles(seedDisk: string): Record<string, string> {
  return {
    '/etc/systemd/system/lab-seed.service': renderSeedUnit(seedDisk),
    '/etc/systemd/system/lab-ready.service': READY_UNIT,
    '/etc/systemd/system/nginx.service.d/lab.conf': SKIP_CONFIG_TEST,
    '/etc/systemd/system/ssh.service.d/lab.conf': SKIP_CONFIG_TEST,
    '/etc/systemd/journald.conf.d/lab.conf': '[Journal]\nStorage=volatile\nRuntimeMaxUse=32M\n',
    '/etc/nginx/conf.d/lab.conf': NGINX_CONFIG,
    '/etc/sudoers.d/ops': 'ops ALL=(ALL) NOPASSWD: ALL\n',
  };
}

/** The script that customizes the image. It runs once as root inside the image during the build. */
export const CUSTOMIZE_SCRIPT = `set -eu
useradd --create-home --shell /bin/bash ops
chmod 0440 /etc/sudoers.d/ops
touch /etc/.updated /var/.updated
# These services start on demand.
rm -f /usr/lib/systemd/system/multi-user.target.wants/systemd-logind.service
rm -f /usr/lib/systemd/system/multi-user.target.wants/dbus.service
rm -f /etc/ssh/ssh_host_* /etc/nginx/sites-enabled/default
mkdir -p /srv/lab
truncate -s 64M /srv/lab/big
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 -subj /CN=lab \\
  -keyout /etc/nginx/lab.key -out /etc/nginx/lab.crt 2>/dev/null
systemctl --quiet enable lab-seed.service lab-ready.service ssh.service nginx.service
systemctl --quiet disable ipvsadm.service || :
systemctl --quiet disable conntrackd.service keepalived.service bird.service frr.service vsftpd.service haproxy.service unbound.service unbound-resolvconf.service
systemctl --quiet set-default multi-user.target
systemctl --quiet mask ${MASKED_UNITS.join(' ')}
mkdir -p /etc/systemd/system-generators
for g in ${MASKED_GENERATORS.join(' ')}; do ln -s /dev/null /etc/systemd/system-generators/systemd-$g-generator; done
`;

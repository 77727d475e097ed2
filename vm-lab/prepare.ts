/**
 * `node vm-lab/prepare.ts`: installs the packages needed by the lab and the tests: compilers for the native components,
 * third-party software for interoperability tests, and inspection tools.
 */
import { ensureHostPackages, type PackageRequirements } from './host-packages.ts';
import { LabError } from './lab-error.ts';

const NEEDED_BY_TESTS: PackageRequirements = {
  gcc: 'gcc',
  '/usr/include/stdio.h': 'libc6-dev',
  'aarch64-linux-gnu-gcc': 'gcc-aarch64-linux-gnu',
  '/usr/aarch64-linux-gnu/include/stdio.h': 'libc6-dev-arm64-cross',
  keepalived: 'keepalived',
  '/usr/lib/frr/vrrpd': 'frr',
  bird: 'bird2',
  sshd: 'openssh-server',
  ipvsadm: 'ipvsadm',
  nft: 'nftables',
  tcpdump: 'tcpdump',
  arping: 'arping',
  openssl: 'openssl',
  smtpd: 'opensmtpd',
  unbound: 'unbound',
  'redis-server': 'redis-server',
  nginx: 'nginx-light',
  tinyproxy: 'tinyproxy-bin',
  tmux: 'tmux',
  sudo: 'sudo',
  doas: 'opendoas',
  promtool: 'prometheus',
  'named-checkzone': 'bind9-utils',
  zsh: 'zsh',
  fish: 'fish',
};

const printProgress = (subject: string, message: string) => process.stderr.write(`${subject}: ${message}\n`);
try {
  await ensureHostPackages({ update: printProgress, done: printProgress }, NEEDED_BY_TESTS);
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  process.stderr.write(`${[error.message, ...error.hints].join('\n  ')}\n`);
  process.exitCode = error.code;
}

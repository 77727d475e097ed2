/**
 * The paths and the header of the files that lvsctl manages on a host. A file counts as managed only if it has one of
 * these paths and the header. A managed file that the topology no longer needs is removed. A file without the header is
 * never removed.
 */
import { MANAGED_SYSCTL_FILE } from '../../../model/sysctl-conf.ts';

/** The desired content and mode of a file. */
export interface ManagedFile {
  readonly path: string;
  readonly mode: number;
  readonly content: string;
}

/** The SHA-256 of the UTF-8 text, in hex. The caller supplies it, because this folder imports no Node module. */
export type Digest = (text: string) => string;

/** Every path that lvsctl may manage on any host. A path removed from this list is no longer cleaned up on hosts. */
export const MANAGED_PATHS = {
  sysctl: MANAGED_SYSCTL_FILE,
  modules: '/etc/modules-load.d/lvsctl.conf',
  moduleOptions: '/etc/modprobe.d/lvsctl.conf',
  /** The unit is removed before its script, because stopping it runs the script. */
  firewallUnit: '/etc/systemd/system/lvs-firewall.service',
  firewallScript: '/usr/local/lib/lvsctl/firewall',
  directorScript: '/usr/local/lib/lvsctl/director',
  routeWatcherUnit: '/etc/systemd/system/lvs-routes.service',
  realserverScript: '/usr/local/lib/lvsctl/realserver',
  /** The confirmed default gateway of a realserver. The host writes this file itself, so it has no header. */
  hostRoute: '/usr/local/lib/lvsctl/default-route',
  realserverUnit: '/etc/systemd/system/lvs-realserver.service',
  retryUnit: '/etc/systemd/system/lvs-retry.service',
  retryScript: '/usr/local/lib/lvsctl/retry',
  drainUnit: '/etc/systemd/system/lvs-drain.service',
  drainSocket: '/etc/systemd/system/lvs-draining.socket',
  drainAnswerUnit: '/etc/systemd/system/lvs-draining@.service',
  drainCommand: '/usr/local/sbin/lvs-drain',
  agentUnit: '/etc/systemd/system/lvs-agent.service',
  vrrpUnit: '/etc/systemd/system/lvs-vrrp.service',
  unconfinedUnit: '/etc/systemd/system/lvs-unconfined.service',
  /** The file that stores keepalived's state from before the migration, so that the migration can be rolled back. */
  keepalived: '/usr/local/lib/lvsctl/keepalived',
  networkd: '/etc/systemd/networkd.conf.d/lvsctl.conf',
  networkManager: '/etc/NetworkManager/conf.d/lvsctl.conf',
  /** The list of hosts that left the topology and still need a clean-up. It has no lvsctl header. */
  removedHosts: '/var/lib/lvs-agent/removed-hosts',
  /** It is removed last, because without it the other files would seem to come from release 0.1.0. */
  shares: '/usr/local/lib/lvsctl/clusters',
} as const;

/** The start of the header line that identifies a managed file. */
export const HEADER_MARK = '# Managed by lvsctl';

/** Starts the comment lines in which lvsctl records, for later runs, what it has configured and replaced. */
export const RECORD_MARK = '#:';

/** The hash in the header tells a manual edit from a file of an earlier topology. A `#!` line stays first. */
export function createManagedFile(path: string, mode: number, body: string, digest: Digest): ManagedFile {
  const header = `${HEADER_MARK}: changes made here are overwritten. sha256 ${digest(body)}`;
  const [first = '', ...rest] = body.split('\n');
  const content = first.startsWith('#!') ? [first, header, ...rest].join('\n') : `${header}\n${body}`;
  return { path, mode, content };
}

/**
 * Returns the command with which a systemd unit runs a managed script. With SELinux, a file in /usr/local/lib would run
 * in systemd's own domain, whereas the shell runs in the domain of ordinary services.
 */
export function toUnitCommand(script: string): string {
  return `/bin/sh ${script}`;
}

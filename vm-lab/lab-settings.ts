/** The settings that are chosen when a lab is created. */
import { type Host, listHosts, type Profile } from './hosts-and-addresses.ts';
import { LabError } from './lab-error.ts';

export const BACKENDS = ['uml', 'qemu'] as const;
/** `uml` runs User-Mode Linux with Debian 12. `qemu` runs Debian 13 on its own kernel. */
export type Backend = (typeof BACKENDS)[number];

export interface LabSettings {
  readonly backend: Backend;
  readonly profile: Profile;
  /** Whether SELinux is enforcing. */
  readonly selinux: boolean;
  /** Whether QEMU may use KVM. Without it, or without access to /dev/kvm, QEMU emulates the processor. */
  readonly kvm: boolean;
  /** Whether the lab has the third director lb3, and a BGP router in the client's namespace. */
  readonly scaleOut: boolean;
  /** The memory of each director, for tests of large clusters. Only User-Mode Linux uses it. */
  readonly directorMemoryMib?: number;
  /** Whether the realservers have Redis, MariaDB, PostgreSQL and their cluster managers. Only User-Mode Linux uses it. */
  readonly hasDatabases?: true;
}

export const DEFAULT_SETTINGS: LabSettings = {
  backend: 'uml',
  profile: 'default',
  selinux: false,
  kvm: true,
  scaleOut: false,
};

/** @throws LabError if the backend does not support the other settings */
export function validateSettings({ backend, profile, selinux }: LabSettings): void {
  const needsQemu = [...(profile === 'stock' ? ['--profile stock'] : []), ...(selinux ? ['--selinux'] : [])];
  if (backend === 'qemu' || needsQemu.length === 0) return;
  throw new LabError(`User-Mode Linux does not support ${needsQemu.join(' or ')}`, {
    code: 5,
    hints: ['add --backend qemu'],
  });
}

/** Says how a running lab differs from the requested one. Returns null if it does not. */
export function describeMismatch(running: LabSettings, requested: LabSettings): string | null {
  if (running.backend !== requested.backend) return `the backend ${running.backend}, not ${requested.backend}`;
  if (running.profile !== requested.profile) return `the profile ${running.profile}, not ${requested.profile}`;
  if (running.selinux !== requested.selinux) return `SELinux ${running.selinux ? 'enforcing' : 'disabled'}`;
  if (running.scaleOut !== requested.scaleOut) return running.scaleOut ? 'three directors' : 'two directors';
  if (running.directorMemoryMib !== requested.directorMemoryMib) return 'another memory size';
  if (running.hasDatabases !== requested.hasDatabases) return 'another image';
  return null;
}

/** @throws LabError if the lab does not have the host */
export function requireHost(lab: Pick<LabSettings, 'scaleOut'>, host: Host): void {
  if (listHosts(lab).includes(host)) return;
  throw new LabError(`the lab has no machine ${host}`, {
    code: 5,
    hints: ['start the lab with: lvsctl lab up --scale-out'],
  });
}

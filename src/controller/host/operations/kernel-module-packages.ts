/** Suggests the command that installs a missing kernel module on each distribution. */
import type { SystemFacts } from '../facts/os-and-architecture.ts';

type KernelFacts = Pick<SystemFacts, 'distribution' | 'kernel'>;

interface ModulePackage {
  /** The Linux distribution, as an ID or ID_LIKE value from os-release(5). */
  readonly distribution: string;
  /**
   * Returns the command that installs the package with the missing modules.
   * @param kernel - the kernel release, as printed by `uname -r`
   */
  command(kernel: string): string;
}

/**
 * The installation command for each distribution. The first matching entry is used. Ubuntu comes before Debian, because
 * Ubuntu has ID_LIKE=debian but different kernel packages. The package without a version gives later kernels the
 * modules too. A remark after `#` keeps the command fit for pasting.
 */
const MODULE_PACKAGES: readonly ModulePackage[] = [
  {
    distribution: 'ubuntu',
    command: (kernel) => {
      const flavour = kernel.replace(/^[\d.]+-\d+-/, '');
      const later = flavour === 'generic' ? 'linux-image-extra-virtual' : `linux-modules-extra-${flavour}`;
      return `apt-get install linux-modules-extra-${kernel}   # and for later kernels: ${later}`;
    },
  },
  {
    distribution: 'debian',
    // Debian's cloud kernel has fewer modules, so suggest the standard kernel.
    command: (kernel) =>
      /-cloud-/.test(kernel)
        ? `apt-get install linux-image-${kernel.replace(/^.*-cloud-/, '')}   # then boot that kernel`
        : `apt-get install --reinstall linux-image-${kernel}`,
  },
  ...['fedora', 'rhel'].map((distribution) => ({
    distribution,
    command: (kernel: string) =>
      `dnf install kernel-modules-${kernel} kernel-modules-extra-${kernel} kernel-modules-extra`,
  })),
  // Suggest the full kernel package, because kernel-default-base contains only some of the modules.
  { distribution: 'suse', command: () => 'zypper install kernel-default   # then boot that kernel' },
];

export function findModuleCommand({ distribution, kernel }: KernelFacts): string | undefined {
  const source = MODULE_PACKAGES.find((candidate) => distribution.includes(candidate.distribution));
  return kernel === '' ? undefined : source?.command(kernel);
}

/** Returns advice to append to an error message, such as `install it: dnf install …`. */
export function suggestModulePackage(system: KernelFacts): string {
  const command = findModuleCommand(system);
  return command === undefined ? "install the kernel's extra modules or a different kernel" : `install it: ${command}`;
}

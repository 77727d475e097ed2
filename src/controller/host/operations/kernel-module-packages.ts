/** Suggests the command that installs a missing kernel module on each distribution. */

import type { SystemFacts } from '../facts/os-and-architecture.ts';
import { isKernelBefore } from './kernel-version.ts';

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
      // Most of these kernels have no extra package. The pattern finds it where it still exists.
      if (flavour === 'raspi' || !isKernelBefore({ kernel }, [6, 15]))
        return `apt-get install --reinstall '^linux-modules(-extra)?-${kernel}$'`;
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

/** Red Hat's own kernels. Those of ELRepo and Oracle's UEK have more modules. */
const RHEL_9_OR_LATER = /\.el(9|1\d)(?!\d|.*(elrepo|uek))/;

/** The modules that some kernels do not build, so that no package helps, each with a way to do without it. */
const OPTIONAL_MODULES: Readonly<Record<string, { readonly missingIn: RegExp; readonly instead: string }>> = {
  ip_vs_twos: {
    missingIn: /^/,
    instead: 'choose another scheduler, or use a kernel that has it (Linux 5.12 or later)',
  },
  fou: {
    missingIn: RHEL_9_OR_LATER,
    instead: 'this kernel cannot receive GUE, so use `tunnel: { type: ipip }` or `gre`',
  },
  xt_u32: {
    missingIn: RHEL_9_OR_LATER,
    instead: 'no package has xt_u32 for this kernel, so use no address both for NAT and for DR or TUN',
  },
};

/** Returns what to do instead, if no package has one of the modules. */
export function findModuleAlternative(modules: readonly string[], { kernel }: KernelFacts): string | undefined {
  return modules.map((name) => OPTIONAL_MODULES[name]).find((own) => own?.missingIn.test(kernel))?.instead;
}

/** Returns advice to append to an error message, such as `install it: dnf install …`. */
export function suggestModuleFix(modules: readonly string[], system: KernelFacts): string {
  const command = findModuleCommand(system);
  const install =
    command === undefined ? "install the kernel's extra modules or a different kernel" : `install it: ${command}`;
  return findModuleAlternative(modules, system) ?? install;
}

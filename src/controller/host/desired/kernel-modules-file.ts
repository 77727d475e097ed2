/**
 * The list of modules that a host loads at boot (modules-load.d(5)). A missing module would make the systemd unit fail,
 * so optional modules are written as comments. systemd skips these comments, and the director's boot script loads the
 * modules in them.
 */
import { FTP_PORT } from '../../../model/config/ftp-helper.ts';
import type { DesiredDirector, DesiredModule } from './desired-host.ts';

/** The line prefix in the modules file for a module that is loaded only if the kernel has it. */
export const OPTIONAL_MODULE_PREFIX = '#optional ';

/** Returns the content of the modules-load.d file, or an empty string if the host needs no modules. */
export function renderModulesFile(modules: readonly DesiredModule[]): string {
  return modules.map(({ name, required }) => `${required ? '' : OPTIONAL_MODULE_PREFIX}${name}\n`).join('');
}

/** Returns the content of the modprobe.d(5) file, or an empty string if all modules keep their defaults. */
export function renderModuleOptions(director: DesiredDirector | null, bits: number | null): string {
  const ftpPorts = director?.ftpHelper?.ports ?? [];
  return [
    bits === null ? '' : `options ip_vs conn_tab_bits=${bits}\n`,
    ftpPorts.every((port) => port === FTP_PORT) ? '' : `options ip_vs_ftp ports=${ftpPorts.join()}\n`,
  ].join('');
}

/** Returns the ports for which the two files set up the FTP helper. */
export function parseSavedFtpPorts(modulesFile: string, optionsFile: string): number[] {
  if (!/^ip_vs_ftp$/m.test(modulesFile)) return [];
  return /^options ip_vs_ftp ports=(\S+)/m.exec(optionsFile)?.[1]?.split(',').map(Number) ?? [FTP_PORT];
}

/**
 * Reads and writes sysctls by their sysctl(8) names, such as `net.ipv4.vs.sloppy_tcp`. If a value has several fields,
 * they are separated by single spaces.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { KernelError } from './kernel-error.ts';

export interface Sysctls {
  /**
   * Returns the value of a sysctl. Returns undefined if the sysctl cannot be read, for example because its module is
   * not loaded.
   */
  read(name: string): string | undefined;
  write(name: string, value: string): KernelError | undefined;
}

export const systemSysctls: Sysctls = {
  read(name) {
    try {
      return readFileSync(toProcPath(name), 'utf8').trim().replaceAll(/\s+/g, ' ');
    } catch {
      return undefined;
    }
  },
  write(name, value) {
    try {
      writeFileSync(toProcPath(name), value);
      return undefined;
    } catch (error) {
      const { errno = 0, message } = error as NodeJS.ErrnoException;
      return new KernelError({ operation: 'set sysctl', target: name, errno: Math.abs(errno), detail: message });
    }
  },
};

/**
 * Converts a sysctl name to its path under /proc/sys. As in sysctl(8), a slash in the name stands for a dot in an
 * interface name.
 */
function toProcPath(name: string): string {
  return resolve('/proc/sys', name.replaceAll('.', '\0').replaceAll('/', '.').replaceAll('\0', '/'));
}

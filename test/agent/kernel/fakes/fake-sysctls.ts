/** In-memory sysctls. */
import { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';
import type { Sysctls } from '../../../../src/agent/kernel/sysctls.ts';

export class FakeSysctls implements Sysctls {
  readonly values = new Map<string, string>();
  /** Simulates a read-only /proc/sys. */
  isReadOnly = false;

  read(name: string): string | undefined {
    return this.values.get(name);
  }

  write(name: string, value: string): KernelError | undefined {
    if (this.isReadOnly || !this.values.has(name))
      return new KernelError({ operation: 'set sysctl', target: name, errno: this.isReadOnly ? 30 : 2 });
    this.values.set(name, value);
    return undefined;
  }
}

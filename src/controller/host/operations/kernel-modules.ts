/** Plans the commands that load the kernel modules that a host needs. */
import { type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/** At boot, the modules-load.d file loads them. The preconditions report a module that the kernel lacks. */
export const kernelModulesOperation: Operation = {
  name: 'kernel modules',
  done: 'loaded the kernel modules',
  decide(desired, facts) {
    const missing = desired.modules.map(({ name }) => name).filter((name) => facts.modules[name] === 'available');
    return toOperationResult(
      missing.map((name) => ({ sign: '+', what: `module ${name}`, why: 'not loaded' })),
      missing.length === 0 ? [] : [runCommand('modprobe', '-a', ...missing)],
      'all modules are loaded',
    );
  },
};

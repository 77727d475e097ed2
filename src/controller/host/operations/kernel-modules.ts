import { type Operation, runCommand, toOperationResult } from './operation.ts';

/** Loads what is missing; the file in modules-load.d does it at the next boot. Required ones that are absent are a precondition. */
export const kernelModulesOperation: Operation = {
  name: 'kernel modules',
  decide(desired, facts) {
    const missing = desired.modules.map(({ name }) => name).filter((name) => facts.modules[name] === 'available');
    return toOperationResult(
      missing.map((name) => ({ sign: '+', what: `module ${name}`, why: 'not loaded' })),
      missing.length === 0 ? [] : [runCommand('modprobe', '-a', ...missing)],
      'every module is loaded',
    );
  },
};

/** All property tests of a run use one seed, which the runner prints so that a failure can be reproduced. */
import * as fc from 'fast-check';
import { inject } from 'vitest';

declare module 'vitest' {
  interface ProvidedContext {
    seed: number;
    /** Whether the full counts run (`npm run test:soak`) rather than every kind of case once. */
    soak: boolean;
  }
}

fc.configureGlobal({ seed: inject('seed'), numRuns: inject('soak') ? 10_000 : 100 });

// vitest records 100 frames, which makes each expected error, such as a missing file, slow.
Error.stackTraceLimit = 15;

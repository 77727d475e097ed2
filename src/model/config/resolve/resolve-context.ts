import type { ProblemReporter } from '../problem-reporter.ts';
import type { RawTopology } from '../schema/topology.ts';

/** What every resolver needs. */
export interface ResolveContext {
  readonly top: RawTopology;
  /** Folder that relative paths are relative to. */
  readonly base: string;
  readonly report: ProblemReporter;
}

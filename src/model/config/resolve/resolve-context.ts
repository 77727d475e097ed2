import type { ProblemReporter } from '../problem-reporter.ts';
import type { RawTopology } from '../schema/topology.ts';

/** The input that all resolvers share. */
export interface ResolveContext {
  readonly rawTopology: RawTopology;
  /** The folder that relative paths are resolved against. */
  readonly base: string;
  readonly report: ProblemReporter;
}

/** What the functions that convert the parsed topology to a Config share. */

import type { ProblemReporter } from '../problem-reporter.ts';
import type { RawTopology } from '../schema/topology.ts';

export interface ResolveContext {
  readonly rawTopology: RawTopology;
  /** The folder that relative paths are resolved against. */
  readonly base: string;
  readonly report: ProblemReporter;
}

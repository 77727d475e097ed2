import type { Config } from '../config.ts';
import type { Raw } from '../parser/yaml-node-tree.ts';
import type { ProblemReporter } from '../problem-reporter.ts';
import type { RawTopology } from '../schema/topology.ts';

export interface RuleContext {
  readonly rawTopology: RawTopology;
  /** The entries of `rawTopology.services` by name. A search for each of thousands of services would be slow. */
  readonly rawServices: ReadonlyMap<string, RawTopology['services'][number][1]>;
  readonly config: Config;
  readonly root: Raw;
  readonly extendedFiles: readonly string[];
  readonly report: ProblemReporter;
}

export interface Rule {
  /**
   * The topology sections that must be free of errors before the rule runs. With incomplete input, the rule would
   * report false problems.
   */
  readonly requires: readonly string[];
  /** If true, the rule also does not run when a section listed in `requires` refers to an undefined name. */
  readonly requiresValidNames?: true;
  readonly check: (context: RuleContext) => void;
}

import type { Config } from '../config.ts';
import type { Raw } from '../parser/raw-tree.ts';
import type { ProblemReporter } from '../problem-reporter.ts';
import type { RawTopology } from '../schema/topology.ts';

export interface RuleContext {
  readonly rawTopology: RawTopology;
  readonly config: Config;
  readonly root: Raw;
  readonly report: ProblemReporter;
}

export interface Rule {
  /** Sections that must have no errors for the rule to run. With incomplete input it would report false problems. */
  readonly requires: readonly string[];
  /** If set, undefined names also count as such errors. */
  readonly requiresValidNames?: true;
  readonly check: (context: RuleContext) => void;
}

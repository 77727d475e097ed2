/**
 * Lets the code that validates a topology report a problem by key path. The problem is given the file position of that
 * key. If the key is not in the file, the position of its closest ancestor is used.
 */

import { findClosestNode, type PathStep, type Raw } from './parser/yaml-node-tree.ts';
import type { RawProblem } from './validation-problem.ts';

export interface ProblemHint {
  readonly expected?: string;
  readonly suggestion?: string | null;
  readonly severity?: 'error' | 'warning';
}

export type ProblemReporter = (steps: readonly PathStep[], message: string, hint?: ProblemHint) => void;

export function createProblemReporter(root: Raw, findings: RawProblem[]): ProblemReporter {
  return (steps, message, hint = {}) => {
    const raw = findClosestNode(root, steps);
    findings.push({
      ...raw.position,
      path: isImplicitList(raw, steps) ? raw.path : formatKeyPath(steps),
      message,
      expected: hint.expected ?? null,
      suggestion: hint.suggestion ?? null,
      severity: hint.severity ?? 'error',
    });
  };
}

/** Formats a key path. For example, `['services', 'http', 'checks', 0]` becomes `services.http.checks[0]`. */
export function formatKeyPath(steps: readonly PathStep[]): string {
  return steps
    .map((step, index) => (typeof step === 'number' ? `[${step}]` : `${index === 0 ? '' : '.'}${step}`))
    .join('');
}

/**
 * Whether the key path refers to the first item of a list that is written as a single value. For example, `listen: X`
 * means `listen: [X]`. Errors in such a value are reported at `listen`, not at `listen[0]`.
 */
function isImplicitList(raw: Raw, steps: readonly PathStep[]): boolean {
  return raw.kind !== 'list' && steps.at(-1) === 0 && raw.path === formatKeyPath(steps.slice(0, -1));
}

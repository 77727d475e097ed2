/** Answers "is the cluster healthy?" with one word and the problems behind it. Does no I/O. */
import { getStaleFlags, isServingKnown, type LiveCluster, type Problem } from './live-cluster-state.ts';

export type Verdict = 'HEALTHY' | 'DEGRADED' | 'FAILING' | 'UNKNOWN';

export interface ClusterHealth {
  readonly verdict: Verdict;
  /** The most serious problem comes first. The list is empty only if the cluster is healthy. */
  readonly problems: readonly Problem[];
}

export interface HealthSource {
  readonly cluster: LiveCluster;
  readonly nowMs: number;
  readonly everyMs: number;
}

const SEVERITY_ORDER: readonly Problem['severity'][] = ['failing', 'degraded', 'unknown'];

let last: { readonly inputs: readonly unknown[]; readonly health: ClusterHealth } | null = null;

/** The result is cached, because every key press redraws it, and a cluster can have 10,000 checks. */
export function assessHealth(source: HealthSource): ClusterHealth {
  const { cluster, nowMs, everyMs } = source;
  const inputs = [cluster.directors, cluster.findings, getStaleFlags(cluster, nowMs, everyMs)];
  if (last?.inputs.every((input, index) => input === inputs[index])) return last.health;
  const problems = sortProblems(cluster.findings ?? [{ severity: 'unknown', text: 'the cluster is not verified yet' }]);
  last = { inputs, health: { verdict: chooseVerdict(problems, isServingKnown(cluster, nowMs, everyMs)), problems } };
  return last.health;
}

function chooseVerdict([worst]: readonly Problem[], isKnown: boolean): Verdict {
  if (worst === undefined) return 'HEALTHY';
  if (worst.severity === 'failing') return 'FAILING';
  // DEGRADED promises that clients are served, which only the serving directors can confirm.
  return worst.severity === 'degraded' && isKnown ? 'DEGRADED' : 'UNKNOWN';
}

function sortProblems(all: readonly Problem[]): Problem[] {
  const seen = new Set<string>();
  return SEVERITY_ORDER.flatMap((severity) => all.filter((problem) => problem.severity === severity)).filter(
    ({ text }) => !seen.has(text) && seen.add(text),
  );
}

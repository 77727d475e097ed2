/** Opens the connections that a cluster verification needs, and prints its result. */

import type { VerificationReport } from '../../../model/finding.ts';
import { formatMerged, mergeFindings } from '../../judge/verify/merge-findings.ts';
import type { CommandProblem } from '../../output/command-result.ts';
import type { Output } from '../../output/output.ts';
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';

/** This is short, because only the verification needs these hosts, and one of them may be down. */
const CONNECT_TIMEOUT_MS = 3_000;
/** The number of findings of each severity that are printed without -v. */
const MAX_PRINTED = { failure: 10, warning: 10, 'not-verified': 1 } as const;

/** A host that cannot be reached is left out, and the verification reports it as not verified. */
export async function withMoreConnections<Result>(
  open: readonly Connection[],
  more: readonly HostConnection[],
  connect: Connect,
  work: (connections: ReadonlyMap<string, Connection>) => Promise<Result>,
): Promise<Result> {
  const attempts = await Promise.allSettled(
    more.map((host) => connect(host, { connectTimeoutMs: CONNECT_TIMEOUT_MS })),
  );
  const opened = attempts.flatMap((attempt) => (attempt.status === 'fulfilled' ? [attempt.value] : []));
  try {
    return await work(new Map([...open, ...opened].map((connection) => [connection.host.name, connection])));
  } finally {
    await Promise.allSettled(opened.map((connection) => connection.close()));
  }
}

export function printVerification({ findings }: VerificationReport, output: Output): void {
  const printers = {
    'not-verified': (text: string) => output.note(`not verified: ${text}`),
    warning: (text: string) => output.warn(text),
    failure: (text: string) => output.error(text),
  } as const;
  const merged = mergeFindings(findings);
  const sample = merged.find(({ code }) => code === 'path.sampled');
  if (sample !== undefined) output.note(sample.message);
  for (const severity of ['not-verified', 'warning', 'failure'] as const) {
    const distinct = merged.filter((finding) => finding.severity === severity && finding !== sample);
    const shown = output.verbosity > 0 ? distinct : distinct.slice(0, MAX_PRINTED[severity]);
    const more = distinct.length > shown.length ? ` (and ${distinct.length - shown.length} more; -v shows all)` : '';
    for (const finding of shown) printers[severity](`${formatMerged(finding)}${finding === shown.at(-1) ? more : ''}`);
    const fixes = severity === 'failure' ? shown.flatMap(({ hints }) => hints) : [];
    for (const hint of new Set(fixes)) output.note(`hint: ${hint}`);
  }
}

export function listVerificationProblems(report: VerificationReport | null): CommandProblem[] {
  const failure = report?.findings.find(({ severity }) => severity === 'failure');
  if (failure === undefined) return [];
  const { message: why } = failure;
  return [{ kind: 'failed', message: `the cluster fails its verification: ${why}`, why, hints: [] }];
}

/** Describes the failures in one line, for the result of a playbook task. */
export function describeFailures({ findings }: VerificationReport): string {
  const failures = mergeFindings(findings.filter(({ severity }) => severity === 'failure'));
  return failures.slice(0, MAX_PRINTED.failure).map(formatMerged).join('; ');
}

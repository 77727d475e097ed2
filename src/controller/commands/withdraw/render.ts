/** Prints the result of `lvsctl withdraw` and `lvsctl announce`. */
import type { VerificationReport } from '../../../model/status/verification.ts';
import { type Outcome, toExitCode } from '../../output/exit-code.ts';
import type { Output } from '../../output/output.ts';
import { printVerification } from '../context/verification.ts';

export interface AnnouncerResult {
  readonly cluster: string;
  readonly director: string;
  /** The line for stdout if there is no problem. */
  readonly summary: string;
  readonly problem: { readonly kind: Outcome; readonly why: string; readonly hints: readonly string[] } | null;
  readonly warnings: readonly string[];
  /** null if the command ended before the verification. */
  readonly verification: VerificationReport | null;
}

/** @returns the exit code */
export function printAnnouncerResult(result: AnnouncerResult, output: Output): number {
  const { cluster, director, summary, problem, warnings, verification } = result;
  const ended = problem?.kind ?? (verification?.passed === false ? 'failed' : 'done');
  if (problem === null) output.text(summary);
  for (const warning of warnings) output.warn(warning);
  if (verification !== null) {
    // The summary already says that the director is withdrawn.
    const findings = verification.findings.filter(
      (own) => own.code !== 'state.withdrawn_on_request' || own.director !== director,
    );
    printVerification({ ...verification, findings }, output);
  }
  if (problem !== null) output.error(problem.why);
  for (const hint of problem?.hints ?? []) output.note(`hint: ${hint}`);
  output.document({ schema: 1, cluster, director, ended, why: problem?.why ?? null, warnings, verification });
  return toExitCode([ended]);
}

/** Prints the result of `lvsctl withdraw` and `lvsctl announce`. */
import type { VerificationReport } from '../../../model/finding.ts';
import { type CommandProblem, finishCommand } from '../../output/command-result.ts';
import type { Output } from '../../output/output.ts';
import { listVerificationProblems, printVerification } from '../context/verification.ts';

export interface AnnouncerResult {
  readonly cluster: string;
  readonly director: string;
  /** The line for stdout if the command has done its work, even if the cluster then fails its verification. */
  readonly summary: string;
  readonly problem: CommandProblem | null;
  readonly warnings: readonly string[];
  /** null if the command ended before the verification. */
  readonly verification: VerificationReport | null;
}

/** @returns the exit code */
export function printAnnouncerResult(result: AnnouncerResult, output: Output): number {
  const { cluster, director, summary, problem, warnings, verification } = result;
  const problems = [...listVerificationProblems(verification), ...(problem ? [problem] : [])];
  if (problem === null && verification === null)
    problems.push({ kind: 'interrupted', message: `interrupted before the verification: ${summary}`, hints: [] });
  if (problem === null && verification !== null) output.text(summary);
  for (const warning of warnings) output.warn(warning);
  if (verification !== null) {
    // The summary already says that the director is withdrawn.
    const findings = verification.findings.filter(
      (own) => own.code !== 'state.withdrawn_on_request' || own.director !== director,
    );
    printVerification({ ...verification, findings }, output);
  }
  return finishCommand(output, problems, { schema: 1, cluster, director, warnings, verification });
}

/** A finding of `lvsctl doctor`: the problem, the evidence and the fix. */

/**
 * The stages that a client request passes through, in order. The last value, `host`, is for problems that belong to no
 * other stage.
 */
export const DIAGNOSIS_STEPS = ['dns', 'owner', 'arp', 'ipvs', 'checks', 'realserver', 'answer', 'host'] as const;

export interface Finding {
  /** The code of the finding, if it comes from the cluster verification. */
  readonly code?: string;
  readonly step: (typeof DIAGNOSIS_STEPS)[number];
  /** The severity of the finding. A `remark` is only a notice and does not affect the exit code. */
  readonly severity: 'problem' | 'remark';
  /** The affected host, or null if the finding is not specific to one. */
  readonly host: string | null;
  readonly service: string | null;
  /** The problem, in one sentence. */
  readonly what: string;
  /** The evidence for the problem. */
  readonly seen: string;
  /** The fix: commands or instructions, one per line. */
  readonly mend: readonly string[];
}

/**
 * Sorts findings in the order of {@link DIAGNOSIS_STEPS}. A finding that repeats for several services is reported only
 * once.
 */
export function sortFindings(findings: readonly Finding[]): Finding[] {
  const unique = new Map(findings.map((finding) => [`${finding.host} ${finding.what}`, finding] as const).toReversed());
  return [...unique.values()].toSorted((a, b) => DIAGNOSIS_STEPS.indexOf(a.step) - DIAGNOSIS_STEPS.indexOf(b.step));
}

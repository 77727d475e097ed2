/** What a diagnosis finds: what is wrong, how it was seen, and what mends it. */

/** In the order in which a request takes them; `host` is what no request shows. */
export const DIAGNOSIS_STEPS = ['dns', 'owner', 'arp', 'ipvs', 'checks', 'realserver', 'answer', 'host'] as const;

export interface Finding {
  readonly step: (typeof DIAGNOSIS_STEPS)[number];
  /** A remark does not change the exit code. */
  readonly severity: 'problem' | 'remark';
  /** Where it was seen; null: from here. */
  readonly host: string | null;
  readonly service: string | null;
  /** What is wrong: one sentence. */
  readonly what: string;
  /** How it was seen: one clause. */
  readonly seen: string;
  /** Commands or a sentence, a line each. */
  readonly mend: readonly string[];
}

/** By the way of a request, each once; what is the same for several services is told for the first. */
export function sortFindings(findings: readonly Finding[]): Finding[] {
  const unique = new Map(findings.map((finding) => [`${finding.host} ${finding.what}`, finding] as const).toReversed());
  return [...unique.values()].toSorted((a, b) => DIAGNOSIS_STEPS.indexOf(a.step) - DIAGNOSIS_STEPS.indexOf(b.step));
}

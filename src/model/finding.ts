/** The record of something that is wrong. The agent's alarms, the verification, `doctor` and a plan all use it. */

import { FINDINGS, type FindingCode, type Judge } from './finding-table.ts';
import type { StoredFinding } from './status/finding-schema.ts';

export type Finding = Omit<StoredFinding, 'code'> & { code: FindingCode };

export interface VerificationReport {
  /** Whether no finding has the severity `failure`. */
  passed: boolean;
  findings: Finding[];
}

type Details = Partial<Omit<Finding, 'code' | 'message' | 'hints'>>;

export function createFinding(
  code: FindingCode,
  details: Details,
  message: string,
  hints: readonly string[] = [],
): Finding {
  const subject = { director: null, instance: null, service: null, realserver: null };
  return { code, severity: FINDINGS[code][0].severity, ...subject, ...details, message, hints: [...hints] };
}

/**
 * Creates a finding that does not name its host yet, as in an alarm or a plan. Its message has the cause and the fix.
 * @param fix - an instruction, and the commands to run on the host
 */
export function hostFinding(
  code: FindingCode,
  cause: string,
  fix: string | readonly string[] = [],
  details: Details = {},
): Finding {
  const hints = [fix].flat().flatMap((text) => text.split('\n    '));
  const separator = /^([A-Z]|lvsctl )/.test(hints[0] ?? '') ? '. ' : '; ';
  return createFinding(
    code,
    { ...details, cause },
    hints.length === 0 ? cause : cause + separator + hints.join('\n    '),
    hints,
  );
}

export function nameHost(host: { director: string } | { realserver: string }, finding: Finding): Finding {
  return { ...finding, ...host, message: `${Object.values(host)[0]}: ${finding.message}` };
}

export function hasCode(finding: Finding, ...codes: readonly FindingCode[]): boolean {
  return codes.includes(finding.code);
}

/** @param isServing - whether the finding affects clients now; by default, lvsctl assumes that it does */
export function grade({ code, severity }: Finding, judge: Judge, isServing = () => true): 'stop' | 'warn' | 'ignore' {
  const effect = FINDINGS[code][0][judge];
  if (effect !== 'stop if certain' && effect !== 'stop if serving') return effect;
  return severity === 'failure' && (effect === 'stop if certain' || isServing()) ? 'stop' : 'warn';
}

/** Released JSON gives all alarms of an agent one code. */
export function toReleased<Own extends { readonly code: FindingCode }>(own: Own): Own {
  return own.code.startsWith('agent.') ? { ...own, code: 'state.agent_alarm', alarm: own.code } : own;
}

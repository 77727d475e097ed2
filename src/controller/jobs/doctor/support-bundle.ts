/**
 * Builds the support bundle of `lvsctl doctor`: one JSON document that describes the cluster, with secrets redacted.
 * Does no I/O.
 */

import { maskUrlsInText } from '../../../model/config/webhook-url.ts';
import { toReleased } from '../../../model/finding.ts';
import type { Diagnosis } from '../../judge/diagnose/diagnose.ts';
import type { ClusterEvidence } from '../../judge/diagnose/diagnostic-data.ts';
import { createRedactor } from '../../reach/records/find-secrets.ts';

/**
 * Formats the support bundle as JSON, with secrets redacted.
 * @param topology - the text of the topology file
 */
export function formatSupportBundle(
  evidence: ClusterEvidence,
  findings: readonly Diagnosis[],
  topology: string,
  version: string,
): string {
  const document = {
    schema: 1,
    version,
    made: new Date().toISOString(),
    // A URL in a notify command can contain a token too.
    topology: maskUrlsInText(topology),
    findings: findings.map(toReleased),
    verification: evidence.verification.map(toReleased),
    names: evidence.names,
    answers: evidence.answers,
    hosts: evidence.hosts.map(({ host, plan, read }) => ({
      host,
      plan,
      // Omit the contents of the files that lvsctl manages. They contain secret keys, and the plan already shows the
      // relevant differences.
      read:
        read === null
          ? null
          : { ...read, differences: undefined, facts: { ...read.facts, files: undefined, routingDaemon: undefined } },
    })),
  };
  const redactSecrets = createRedactor(evidence.config);
  // Only strings are redacted, because a numeric password would also match the digits of numbers.
  const redact = (_key: string, value: unknown): unknown => (typeof value === 'string' ? redactSecrets(value) : value);
  return `${JSON.stringify(document, redact, 1)}\n`;
}

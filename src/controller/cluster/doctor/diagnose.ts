/** All findings, in the order of the way that a request takes. Pure. */
import { arpFindings, nameFindings, ownerFindings, tableFindings } from './director-rules.ts';
import type { Seen } from './evidence.ts';
import { type Finding, inOrder } from './finding.ts';
import { hostFindings } from './host-rules.ts';
import { answerFindings, checkFindings, listeningFindings, reversePathFindings } from './realserver-rules.ts';

const RULES = [
  nameFindings,
  ownerFindings,
  arpFindings,
  tableFindings,
  checkFindings,
  listeningFindings,
  reversePathFindings,
  hostFindings,
  answerFindings,
];

/** @param service - null: all; what concerns no service by itself is told anyway */
export function diagnose(seen: Seen, service: string | null): Finding[] {
  const found = inOrder(RULES.flatMap((rule) => rule(seen)));
  return found.filter((one) => service === null || one.service === null || one.service === service);
}

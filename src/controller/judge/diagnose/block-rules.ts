/** The diagnostic rule for blocked clients. Does no I/O. */
import { collectBlocks } from '../../../model/status/blocks.ts';
import type { ClusterEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

const MAX_NAMED_BLOCKS = 5;

/** A block explains why one client fails while everything else works. That client may be the controller. */
export function diagnoseBlocks({ hosts, answers }: ClusterEvidence): Finding[] {
  const blocks = collectBlocks(hosts.flatMap(({ read }) => read?.facts.agent?.state ?? []));
  if (blocks.length === 0) return [];
  const named = blocks.slice(-MAX_NAMED_BLOCKS).map(({ network }) => network);
  const more = blocks.length > named.length ? ` and ${blocks.length - named.length} more` : '';
  const hasSilentVip = answers.some(({ error, isRefused }) => error !== null && !isRefused);
  return [
    {
      step: 'ipvs',
      severity: 'remark',
      host: null,
      service: null,
      what: `blocked clients get no answer from any service${hasSilentVip ? '; this machine may be one of them' : ''}`,
      seen: `blocked: ${named.join(', ')}${more}`,
      mend: ['lvsctl block --list', 'lvsctl unblock ADDRESS'],
    },
  ];
}

/** Diagnostic rules for blocks, drains and the test connections to the VIPs. Does no I/O. */

import { createFinding, type Finding } from '../../../model/finding.ts';
import { collectBlocks } from '../../../model/status/blocks.ts';
import { explainSelfDrainEnd, SELF_DRAIN_REASONS } from '../../../model/status/self-drains.ts';
import type { ClusterEvidence } from './diagnostic-data.ts';

const MAX_NAMED_BLOCKS = 5;

/** A block explains why one client fails while everything else works. That client may be the controller. */
export function diagnoseBlocks({ hosts, answers }: ClusterEvidence): Finding[] {
  const blocks = collectBlocks(hosts.flatMap(({ read }) => read?.facts.agent?.state ?? []));
  if (blocks.length === 0) return [];
  const named = blocks.slice(-MAX_NAMED_BLOCKS).map(({ network }) => network);
  const evidence = `blocked: ${named.join(', ')}${blocks.length > named.length ? ` and ${blocks.length - named.length} more` : ''}`;
  const hasSilentVip = answers.some(({ error, isRefused }) => error !== null && !isRefused);
  const message = `blocked clients get no answer from any service${hasSilentVip ? '; this machine may be one of them' : ''}`;
  return [
    createFinding('state.clients_blocked', { evidence }, message, ['lvsctl block --list', 'lvsctl unblock ADDRESS']),
  ];
}

export function diagnoseDrains({ config, hosts }: ClusterEvidence): Finding[] {
  const overrides = hosts.flatMap(({ read }) => read?.facts.agent?.state?.overrides ?? []);
  return config.services.flatMap(({ name: service, realservers }) =>
    realservers.flatMap(({ name: realserver }) => {
      const drain = overrides.find(
        (own) => own.weight === 0 && own.realserver === realserver && (own.service ?? service) === service,
      );
      if (drain === undefined) return [];
      const evidence = `drained by ${drain.owner}${drain.reason === null ? '' : `: ${drain.reason}`}`;
      const message = `${realserver} is drained and gets no new connections`;
      return createFinding('state.drained', { service, realserver, evidence }, message, [
        `lvsctl undrain ${realserver}`,
      ]);
    }),
  );
}

export function diagnoseSelfDrains({ hosts }: ClusterEvidence): Finding[] {
  const drains = hosts.flatMap(({ read }) => read?.facts.agent?.state?.selfDrains ?? []);
  return [...new Map(drains.map((own) => [`${own.service} ${own.realserver}`, own])).values()].map((drain) => {
    const { service, realserver, reason, isNeeded } = drain;
    const evidence = `drained by ${realserver} ${SELF_DRAIN_REASONS[reason] ?? `(${reason})`}`;
    const message = `${realserver} ${isNeeded ? 'wants to drain itself, but is still needed' : 'has drained itself and gets no new connections'}`;
    return createFinding('state.drained', { service, realserver, evidence }, message, [explainSelfDrainEnd(drain)]);
  });
}

/** A failure is only a warning, because the controller may have no route to the VIP, or a firewall on its way. */
export function diagnoseListenerProbes({ answers }: ClusterEvidence): Finding[] {
  return answers.flatMap(({ service, listener, error, isRefused }) => {
    if (error === null) return [];
    const [message, reason] = isRefused
      ? [`the VIP ${listener} refuses connections from this machine`, '']
      : [`cannot connect to ${listener} from this machine`, ', since this machine may have no route to the VIP'];
    const fix = `test from a client${reason}: curl -v http://${listener}/`;
    return createFinding('path.connect_failed', { service, evidence: error }, message, [fix]);
  });
}

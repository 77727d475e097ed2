/**
 * The state part of the cluster verification, and the only judge of a cluster's health. It compares what the agents
 * report with what each director should hold in its role. Every command selects from its findings. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { PEER_SYNC_PORT } from '../../../model/config/peer-sync-settings.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DirectorView } from '../../../model/status/director-view.ts';
import { findReadState, isRead, isUnread } from '../../../model/status/director-view.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { verifyAnnouncements } from './announcement-state.ts';
import { verifyBlocks } from './block-state.ts';
import { describeUnreadable, verifyDirector } from './director-state.ts';
import { verifyExternalVips } from './external-vip-state.ts';
import { verifyServices } from './service-state.ts';
import { createStateFinding } from './state-finding.ts';
import { verifyInstance, verifyUnlistedInstances } from './vrrp-state.ts';

/** A peer counts as lost after this time, as it does in the agents. Agents send a peer sync message every second. */
const PEER_TIMEOUT_MS = 10_000;

export interface Verification {
  readonly findings: readonly VerificationFinding[];
  /** The states that the findings are based on. */
  readonly views: readonly DirectorView[];
}

/** @param views - the directors that were asked; a director of `config` that is missing here is not judged */
export function verifyState(config: Config, views: readonly DirectorView[]): VerificationFinding[] {
  return [
    ...views.filter(isUnread).map(describeUnreadable),
    ...config.instances.flatMap((instance) => verifyInstance(instance, views)),
    ...verifyUnlistedInstances(config, views),
    ...verifyExternalVips(config, views),
    ...verifyAnnouncements(config, views),
    ...verifyBlocks(config, views),
    ...views
      .filter(isRead)
      .flatMap(({ director, state }) => [
        ...verifyPeerSync(director, state, views),
        ...verifyServices(selectDirectorConfig(config, director), director, state),
        ...verifyDirector(director, state, views),
      ]),
  ];
}

/** Reports each peer that should be sending to this director but is not heard. */
function verifyPeerSync(
  director: string,
  { exchange, at }: AgentState,
  views: readonly DirectorView[],
): VerificationFinding[] {
  if (exchange === undefined || exchange.key === null) return [];
  return exchange.peers.flatMap((peer) => {
    const sender = findReadState(views, peer.director)?.exchange;
    const isSending =
      sender !== undefined && sender.key !== null && sender.peers.some((to) => to.director === director);
    if (!isSending || (peer.heardAt !== null && at - peer.heardAt < PEER_TIMEOUT_MS)) return [];
    const hint =
      sender.key === exchange.key
        ? `allow UDP port ${PEER_SYNC_PORT} between the directors, and check that their clocks agree`
        : 'the directors have different peer sync keys: run lvsctl apply';
    return createStateFinding(
      'state.peer_not_heard',
      { director },
      `${director} receives no peer sync messages (UDP port ${PEER_SYNC_PORT}) from ${peer.director} at ${peer.address}`,
      [hint],
    );
  });
}

/**
 * The state part of the cluster verification, and the only judge of a cluster's health. It compares what the agents
 * report with what each director should hold in its role. Every command selects from its findings. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { SYNC_TUNNEL } from '../../../model/config/connection-sync.ts';
import { PEER_SYNC_PORT } from '../../../model/config/peer-sync-settings.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { FindingCode } from '../../../model/finding-table.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import {
  type DirectorView,
  findReadState,
  isRead,
  isUnread,
  listReadStates,
  type UnreadDirector,
} from '../../../model/status/director-view.ts';
import { formatStaleDrainAlarm } from '../../../model/status/drain.ts';
import { formatHoldAlarm } from '../../../model/status/master-role-blocked-alarm.ts';
import { formatStaleSelfDrainAlarms } from '../../../model/status/self-drains.ts';
import { formatRunningTrial, getConfirmedConfig } from '../../../model/status/trial.ts';
import { listAgentAlarms } from './agent-alarms.ts';
import { verifyAnnouncements } from './announcement-state.ts';
import { verifyApplications } from './application-state.ts';
import { verifyBlocks } from './block-state.ts';
import { verifyExternalVips } from './external-vip-state.ts';
import { verifyServices } from './service-state.ts';
import { verifyInstance, verifyUnlistedInstances } from './vrrp-state.ts';
import { verifyWriters } from './writer-state.ts';

/** A peer counts as lost after this time, as it does in the agents. Agents send a peer sync message every second. */
const PEER_TIMEOUT_MS = 10_000;

export interface Verification {
  readonly findings: readonly Finding[];
  /** The states that the findings are based on. */
  readonly views: readonly DirectorView[];
}

/** @param views - the directors that were asked; a director of `config` that is missing here is not judged */
export function verifyState(config: Config, views: readonly DirectorView[]): Finding[] {
  return [
    ...views.filter(isUnread).map(describeUnreadable),
    ...config.instances.flatMap((instance) => verifyInstance(instance, views)),
    ...verifyUnlistedInstances(config, views),
    ...verifyExternalVips(config, views),
    ...verifyAnnouncements(config, views),
    ...verifyBlocks(config, views),
    ...verifyWriters(config, views),
    ...views
      .filter(isRead)
      .flatMap(({ director, state }) => [
        ...verifyPeerSync(director, state, views),
        ...verifySyncChannel(config, director, state, views),
        ...verifyServices(selectDirectorConfig(config, director), director, state),
        ...verifyApplications(director, state),
        ...verifyKeyReplacement(director, state),
        ...listAgentAlarms(director, state, views),
        ...verifyDirector(director, state, views),
      ]),
  ];
}

function verifyKeyReplacement(director: string, { exchange }: AgentState): Finding[] {
  if (!exchange?.nextKey) return [];
  const message = `${director} still accepts the old peer sync key, because its replacement has not finished`;
  return [createFinding('state.key_not_replaced', { director }, message, ['run lvsctl replace-key'])];
}

export function isHeard(heardAt: number | null, at: number): boolean {
  return heardAt !== null && at - heardAt < PEER_TIMEOUT_MS;
}

/** Reports each peer that should be sending to this director but is not heard. */
function verifyPeerSync(director: string, { exchange, at }: AgentState, views: readonly DirectorView[]): Finding[] {
  if (exchange === undefined || exchange.key === null) return [];
  return exchange.peers.flatMap((peer) => {
    const sender = findReadState(views, peer.director)?.exchange;
    const isSending =
      sender !== undefined && sender.key !== null && sender.peers.some((to) => to.director === director);
    if (!isSending || isHeard(peer.heardAt, at)) return [];
    const hint =
      sender.key === exchange.key
        ? `allow UDP port ${PEER_SYNC_PORT} between the directors, and check that their clocks agree`
        : 'the directors have different peer sync keys: run lvsctl apply';
    return createFinding(
      'state.peer_not_heard',
      { director, peer: peer.director },
      `${director} receives no peer sync messages (UDP port ${PEER_SYNC_PORT}) from ${peer.director} at ${peer.address}`,
      [hint],
    );
  });
}

/** Directors with different configurations can use different channels, as they do during an apply. */
function verifySyncChannel(
  { sync }: Config,
  director: string,
  state: AgentState,
  views: readonly DirectorView[],
): Finding[] {
  const peers = state.sync?.unheard?.filter((peer) => findReadState(views, peer)?.config.hash === state.config.hash);
  const [way, hint] =
    state.sync?.interface === SYNC_TUNNEL.device
      ? ['unicast', `allow UDP port ${SYNC_TUNNEL.port} between the directors, in the network and in their firewalls`]
      : [
          `multicast to ${sync.group} on ${state.sync?.interface}`,
          `if the network drops multicast, set \`sync.transport: unicast\` in the topology; otherwise allow UDP port ${sync.port} in the firewall of ${director}`,
        ];
  return (peers ?? []).map((peer) => {
    const message = `${director} receives no connection sync messages from ${peer} (${way}), so a failover can lose open connections`;
    // A warning is printed without its hints.
    return createFinding('state.sync_unheard', { director, peer }, `${message}; ${hint}`);
  });
}

function describeUnreadable({ director, silence: cause, foreign }: UnreadDirector): Finding {
  // SSH errors already start with the host name.
  const isNamed = cause.startsWith(`${director}:`) || cause.startsWith(`${director} (`);
  const message = foreign
    ? `${director} runs ${foreign.program}, so its state is unknown`
    : isNamed
      ? cause
      : `${director}: ${cause}`;
  return createFinding('state.agent_unreadable', { director }, message);
}

function verifyDirector(director: string, state: AgentState, views: readonly DirectorView[]): Finding[] {
  const { at, config, ipvs, holds = [], overrides, sync } = state;
  const newest = Math.max(...listReadStates(views).map((own) => getConfirmedConfig(own).generation));
  const outdated = `its configuration is outdated (generation ${config.generation}, another director has ${newest}); run lvsctl apply`;
  const syncFault = sync?.sends ? 'only sends' : sync?.hears ? 'only receives' : 'is off';
  const texts: [FindingCode, readonly string[]][] = [
    ['state.held', holds.flatMap(formatHoldAlarm)],
    ['state.stale_drain', overrides.flatMap((override) => formatStaleDrainAlarm(override, at))],
    ['state.stale_drain', formatStaleSelfDrainAlarms(state)],
    [
      'state.removal_pending',
      ipvs.leaving.length === 0 ? [] : [`removed realservers are still draining: ${ipvs.leaving.join(', ')}`],
    ],
    ['state.config_outdated', config.generation < newest ? [outdated] : []],
    ['state.config_on_trial', formatRunningTrial(state)],
    ['state.sync_off', sync === undefined || (sync.sends && sync.hears) ? [] : [`connection sync ${syncFault}`]],
  ];
  return texts.flatMap(([code, own]) =>
    [...new Set(own)].map((text) => createFinding(code, { director }, `${director}: ${text}`)),
  );
}

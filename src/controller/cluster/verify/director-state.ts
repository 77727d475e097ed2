/** Turns what an agent reports about itself into findings: alarms, holds and its configuration. Does no I/O. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DirectorView, UnreadDirector } from '../../../model/status/director-view.ts';
import { isUnread, listReadStates } from '../../../model/status/director-view.ts';
import { formatStaleDrainAlarm } from '../../../model/status/drain.ts';
import { formatHoldAlarm } from '../../../model/status/master-role-blocked-alarm.ts';
import { formatRunningTrial, getConfirmedConfig } from '../../../model/status/trial.ts';
import { formatSilentPeer } from '../../../model/status/unresponsive-peer-alarm.ts';
import type { VerificationFinding } from '../../../model/status/verification.ts';
import { createStateFinding, type StateCode } from './state-finding.ts';

export function describeUnreadable({ director, silence: cause, foreign }: UnreadDirector): VerificationFinding {
  // SSH errors already start with the host name.
  const isNamed = cause.startsWith(`${director}:`) || cause.startsWith(`${director} (`);
  const message = foreign
    ? `${director} runs ${foreign.program}, so its state is unknown`
    : isNamed
      ? cause
      : `${director}: ${cause}`;
  return createStateFinding('state.agent_unreadable', { director }, message);
}

export function verifyDirector(
  director: string,
  state: AgentState,
  views: readonly DirectorView[],
): VerificationFinding[] {
  const { at, alarms, config, ipvs, holds = [], overrides, sync } = state;
  // A peer that runs keepalived has no agent that could be heard. All releases word this alarm the same.
  const expected = views
    .filter(isUnread)
    .flatMap((view) => (view.foreign ? [`${formatSilentPeer(view.director)} `] : []));
  const errors = [config.error, ipvs.inSync ? ipvs.error : null].filter((error) => error !== null);
  const newest = Math.max(...listReadStates(views).map((own) => getConfirmedConfig(own).generation));
  const outdated = `its configuration is outdated (generation ${config.generation}, another director has ${newest}); run lvsctl apply`;
  const syncFault = sync?.sends ? 'only sends' : sync?.hears ? 'only receives' : 'is off';
  const texts: [StateCode, readonly string[]][] = [
    ['state.agent_alarm', [...alarms, ...errors].filter((alarm) => !expected.some((text) => alarm.startsWith(text)))],
    ['state.held', holds.flatMap(formatHoldAlarm)],
    ['state.stale_drain', overrides.flatMap((override) => formatStaleDrainAlarm(override, at))],
    [
      'state.removal_pending',
      ipvs.leaving.length === 0 ? [] : [`removed realservers are still draining: ${ipvs.leaving.join(', ')}`],
    ],
    ['state.config_outdated', config.generation < newest ? [outdated] : []],
    ['state.config_on_trial', formatRunningTrial(state)],
    ['state.sync_off', sync === undefined || (sync.sends && sync.hears) ? [] : [`connection sync ${syncFault}`]],
  ];
  return texts.flatMap(([code, own]) =>
    [...new Set(own)].map((text) => createStateFinding(code, { director }, `${director}: ${text}`)),
  );
}

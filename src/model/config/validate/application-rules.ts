/** Validates the settings for a program that runs on the directors: hand-over and role trackers, and supervised commands. */

import { findOtherGroupMembers } from '../sync-group.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import type { Rule, RuleContext } from './rule.ts';
import { listTrackers, reportOnce, runsOnInterface, type Tracker } from './tracker-rules.ts';

/** Returns the message and what is expected instead. The last value is set for a warning. */
function findHandOverProblem(
  { kind, name, label, weight }: Tracker,
  instance: InstanceConfig,
  { config }: RuleContext,
): readonly [message: string, expected: string, severity?: 'warning'] | undefined {
  const members = [instance, ...findOtherGroupMembers(config, instance)];
  if (weight !== 0)
    return [
      `${label} has the weight ${weight}, but \`hand_over\` changes no priority`,
      '`weight: 0` in this entry, or no `on_fail`',
    ];
  if (members.some(({ foreignPeers }) => foreignPeers.length > 0))
    return [
      '`hand_over` cannot be used with `peers`, because only lvsctl directors tell each other whether their trackers are up',
      '`on_fail: fault`, or a weight with `preempt: true`, until all routers are directors',
    ];
  if (kind === 'interfaces' && members.some((member) => runsOnInterface(member, name)))
    return [`VRRP runs on ${label}, so its failure always means FAULT`, 'another interface', 'warning'];
  if (instance.speakers.length !== 1) return undefined;
  return [`${label} only raises an alarm, because no other director can take over`, 'a second director', 'warning'];
}

function checkHandOvers(context: RuleContext): void {
  for (const instance of context.config.instances) {
    for (const tracker of listTrackers(instance, context).filter(({ handsOver }) => handsOver)) {
      const [message, expected, severity] = findHandOverProblem(tracker, instance, context) ?? [];
      if (message !== undefined && expected !== undefined)
        context.report([...tracker.steps, 'on_fail'], message, { expected, ...(severity && { severity }) });
    }
  }
}

function checkRoles(context: RuleContext): void {
  const { report } = context;
  for (const instance of context.config.instances) {
    for (const { label, weight, handsOver, steps } of listTrackers(instance, context).filter(({ isRole }) => isRole)) {
      const path = [...steps, 'role'];
      if (weight !== 0)
        report(path, `${label} has the weight ${weight}, but a role changes no priority`, {
          expected: '`weight: 0` in this entry',
        });
      if (handsOver)
        report(path, `\`hand_over\` would leave the VIPs on a director without the role`, {
          expected: 'no `on_fail` in this entry',
        });
      if (instance.preempt)
        report(path, 'with `preempt`, a former primary that returns and still claims the role takes the VIPs', {
          severity: 'warning',
          expected: 'no `preempt`',
        });
    }
  }
}

function warnAboutPresumedRoles({ config, report }: RuleContext): void {
  const roles = config.instances.flatMap(({ track }) => track.scripts).filter(({ role }) => role);
  for (const { name, start } of config.scripts)
    if (start !== 'unknown' && roles.some((own) => own.name === name))
      report(
        ['scripts', name, 'start'],
        '`start` has no effect on a tracker with `role: true`, which waits for a result',
        { severity: 'warning', expected: 'no `start`' },
      );
}

function checkAnnouncementTrackers({ config, report }: RuleContext): void {
  for (const { name, directors, onQuorumLoss, track } of config.bgp?.announcements ?? []) {
    if (directors.length > 1 || onQuorumLoss === 'withdraw' || (track.scripts ?? track.processes) === undefined)
      continue;
    const message = `the trackers never withdraw the VIPs, because ${directors[0]} is the last director and keeps them`;
    const expected = '`on_quorum_loss: withdraw`, or a second director';
    report(['bgp', 'announce', name, 'track'], message, { expected, severity: 'warning' });
  }
}

function checkSupervisedCommands({ config, report }: RuleContext): void {
  const sections = { vrrp: config.instances, sync_groups: config.syncGroups };
  for (const [section, subjects] of Object.entries(sections)) {
    for (const { name, notify } of subjects) {
      if (notify.retries === undefined || notify.master !== null || notify.any !== null) continue;
      report([section, name, 'notify', 'retries'], '`retries` has no command to repeat', {
        expected: 'a `master` or an `any` command; the commands for other states run only once',
      });
    }
  }
}

export const APPLICATION_RULES: readonly Rule[] = [
  { requires: ['directors', 'scripts', 'sync_groups'], requiresValidNames: true, check: reportOnce(checkHandOvers) },
  { requires: ['directors', 'scripts', 'sync_groups'], requiresValidNames: true, check: reportOnce(checkRoles) },
  { requires: ['scripts'], requiresValidNames: true, check: warnAboutPresumedRoles },
  { requires: ['directors'], check: checkAnnouncementTrackers },
  { requires: [], check: checkSupervisedCommands },
];

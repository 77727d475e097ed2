/**
 * Detects VRRP changes that are incompatible with the running configuration, such as a new version or password. During
 * a rolling update, old and new directors would ignore each other's advertisements and both become MASTER.
 * apply/force-backup-state.ts prevents that. Does no I/O.
 */

import { findVrrpIncompatibilities, type VrrpParameters } from '../../../model/config/vrrp-compatibility.ts';
import { sharesRouterId } from '../../../model/config/vrrp-router-ids.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { RunningInstance } from '../../../model/status/running-instances.ts';
import type { DesiredInstance } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';

export interface Pin {
  readonly instance: string;
  /** Descriptions of the instance's changes that are incompatible with its running configuration. */
  readonly why: readonly string[];
  /** Directors of this instance that the run did not try to contact. */
  readonly leftOut: readonly string[];
  /** Directors of this instance that run keepalived, which lvsctl does not update. */
  readonly unmanaged: readonly string[];
}

/**
 * Finds the VRRP instances whose new settings are incompatible with the running ones, such as a new password. Their
 * BACKUPs must be forced to stay BACKUP during the update, or there would be two MASTERs.
 * @param unmanaged - returns the directors of an instance that run keepalived
 * @param removed - directors that have left the topology; an apply retires them before it updates the others
 */
export function findPins(
  snapshots: readonly HostSnapshot[],
  unmanaged: (instance: string) => readonly string[] = () => [],
  removed: readonly string[] = [],
): Pin[] {
  const contacted = new Set(snapshots.map(({ target }) => target.wanted.host));
  const wanted = snapshots.flatMap(({ target }) => target.wanted.director?.instances ?? []);
  const instances = [...new Map(wanted.map((item) => [item.name, item])).values()];
  return instances.flatMap((instance): Pin[] => {
    const running = snapshots
      .flatMap((snapshot) => ('facts' in snapshot ? getRunningParameters(snapshot.facts, instance) : []))
      .map((before) => omitSpeakers(before, removed));
    const keepalivedDirectors = unmanaged(instance.name);
    const keepalivedConflicts = running.flatMap((before) => findKeepalivedConflicts(before, instance.speech));
    if (keepalivedDirectors.length > 0 && keepalivedConflicts.length > 0)
      return [
        {
          instance: instance.name,
          why: [...new Set(keepalivedConflicts)],
          leftOut: [],
          unmanaged: keepalivedDirectors,
        },
      ];
    const why = [...new Set(running.flatMap((before) => findVrrpIncompatibilities(before, instance.speech)))];
    const routers = new Set([instance.speech, ...running].flatMap((speech) => Object.keys(speech.speakers)));
    if (why.length === 0 || routers.size < 2) return [];
    return [
      { instance: instance.name, why, leftOut: [...routers].filter((name) => !contacted.has(name)), unmanaged: [] },
    ];
  });
}

function omitSpeakers(parameters: VrrpParameters, names: readonly string[]): VrrpParameters {
  const speakers = Object.entries(parameters.speakers).filter(([name]) => !names.includes(name));
  return { ...parameters, speakers: Object.fromEntries(speakers) };
}

/** A new HMAC key is such a change too, because only agents can switch keys gradually. */
function findKeepalivedConflicts(before: VrrpParameters, after: VrrpParameters): string[] {
  const known = Object.entries(before.speakers).map(
    ([name, source]) => [name, after.speakers[name] ?? source] as const,
  );
  const isSameKey = before.hmac === undefined || before.hmac === (after.hmac ?? null);
  return [
    ...findVrrpIncompatibilities(before, { ...after, speakers: Object.fromEntries(known) }),
    ...(isSameKey ? [] : ['hmac']),
  ];
}

/** Returns the plan entries (marked with `!`) that describe a director's incompatible VRRP changes. */
export function listPinChanges(
  pins: readonly Pin[],
  { target, facts }: Extract<HostSnapshot, { facts: unknown }>,
): Change[] {
  return (target.wanted.director?.instances ?? []).flatMap((instance): Change[] => {
    const pin = pins.find((candidate) => candidate.instance === instance.name);
    const why = getRunningParameters(facts, instance).flatMap((before) =>
      findVrrpIncompatibilities(before, instance.speech),
    );
    if (pin === undefined || why.length === 0) return [];
    return [
      {
        sign: '!',
        what: `VRRP ${instance.name}: ${why.join(', ')}`,
        why: 'incompatible change: BACKUPs cannot take over until all directors are updated',
      },
    ];
  });
}

export function listPinProblems(pins: readonly Pin[]): Finding[] {
  return pins.flatMap(({ instance, why, leftOut, unmanaged }) => {
    const what = why.join(', ');
    const names = unmanaged.join(' and ');
    return [
      ...(leftOut.length === 0
        ? []
        : [
            hostFinding(
              'host.unsafe_change',
              `the change to VRRP ${instance} (${what}) must be applied to all its current directors together, but this run leaves out ${leftOut.join(', ')}`,
              `do not exclude any director with --limit.`,
            ),
          ]),
      ...(unmanaged.length === 0
        ? []
        : [
            hostFinding(
              'host.unsafe_change',
              `the change to VRRP ${instance} (${what}) is incompatible with keepalived on ${names}, and would cause two MASTERs`,
              `run lvsctl migrate ${unmanaged[0]} with the previous topology first.`,
            ),
          ]),
    ];
  });
}

/** Those of the instances that share a VIP with `wanted`. An older agent reports only some of them. */
function getRunningParameters(facts: HostFacts, wanted: DesiredInstance): VrrpParameters[] {
  return findInstancesSharingVips(facts, wanted).map(({ speech, vrid, version, advertIntervalMs }) => {
    const fallback = { ...wanted.speech, vrid, version, advertIntervalMs: version === 2 ? advertIntervalMs : null };
    return speech ?? fallback;
  });
}

export function findInstancesSharingVips({ agent }: HostFacts, wanted: DesiredInstance): RunningInstance[] {
  const instances = agent?.state?.vrrp.instances ?? agent?.unreadable?.instances ?? [];
  return instances.filter((instance) => sharesRouterId(instance, wanted));
}

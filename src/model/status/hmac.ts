/** Describes the HMAC state of VRRP instances and formats alarms for recently rejected advertisements. */
import type { InstanceState } from './agent-state.ts';

/** How long an alarm stays after the last dropped advertisement. */
const ALARM_DURATION_MS = 60_000;

const DROP_DESCRIPTIONS: Readonly<Record<string, string>> = {
  'hmac-missing': 'that are not signed',
  'hmac-malformed': 'with a trailer that is none of ours',
  'hmac-unknown-key': 'signed with a key that is not known here',
  'hmac-wrong': 'with a wrong signature',
  'hmac-stale': 'signed, and of another time: set the clocks (NTP)',
  'hmac-replayed': 'that were heard before',
};

/** Describes the HMAC settings and any key rotation in progress. Empty if the instance does not use HMAC. */
export function describeHmacState({ hmac }: Pick<InstanceState, 'hmac'>): string[] {
  if (!hmac) return [];
  const { mode, keyId, signsWith, agreed, settled } = hmac;
  const wanted = mode === 'off' ? 'signing ends' : `hmac ${mode}, key ${keyId}`;
  const sends = signsWith === null ? 'sends unsigned' : `signs with key ${signsWith}`;
  if (!agreed) return [`${wanted}: ${sends} until all directors have it`];
  return [settled ? wanted : `${wanted}: the former is believed, too, for a while`];
}

/**
 * Returns one alarm for each instance and drop reason.
 * @param at - the current time in epoch ms
 */
export function formatHmacAlarms(
  instances: readonly Pick<InstanceState, 'name' | 'dropped' | 'lastDropped'>[],
  at: number,
): string[] {
  return instances.flatMap(({ name, dropped, lastDropped = {} }) =>
    Object.entries(lastDropped).flatMap(([reason, last]) => {
      const what = DROP_DESCRIPTIONS[reason];
      if (what === undefined || at - last.at > ALARM_DURATION_MS) return [];
      return [`${name} drops advertisements ${what} (${dropped[reason] ?? 1}, the last from ${last.source})`];
    }),
  );
}

/** Describes the HMAC state of VRRP instances and formats alarms for recently rejected advertisements. */
import type { InstanceState } from './agent-state.ts';

/** How long the alarm remains active after the last rejected advertisement. */
const ALARM_DURATION_MS = 60_000;

const DROP_DESCRIPTIONS: Readonly<Record<string, string>> = {
  'hmac-missing': 'that are not signed',
  'hmac-malformed': 'with a malformed HMAC trailer',
  'hmac-unknown-key': 'signed with an unknown key',
  'hmac-wrong': 'with an invalid signature',
  'hmac-stale': 'with a timestamp outside the allowed window; synchronise the clocks with NTP',
  'hmac-replayed': 'that are replays of earlier ones',
};

/**
 * Describes the HMAC settings of an instance and any key rotation in progress. Returns an empty list if the instance
 * does not use HMAC.
 */
export function describeHmacState({ hmac }: Pick<InstanceState, 'hmac'>): string[] {
  if (!hmac) return [];
  const { mode, keyId, signsWith, agreed, settled } = hmac;
  const configuredText = mode === 'off' ? 'disabling hmac' : `hmac ${mode}, key ${keyId}`;
  const sends = signsWith === null ? 'sending unsigned advertisements' : `signing with key ${signsWith}`;
  if (!agreed) return [`${configuredText}: ${sends} until all directors have this configuration`];
  return [settled ? configuredText : `${configuredText}: the previous settings are still accepted for a short time`];
}

/**
 * Returns alarms for advertisements that recently failed HMAC verification: one alarm for each instance and rejection
 * reason.
 * @param at - the current time in milliseconds since the Unix epoch
 */
export function formatHmacAlarms(
  instances: readonly Pick<InstanceState, 'name' | 'dropped' | 'lastDropped'>[],
  at: number,
): string[] {
  return instances.flatMap(({ name, dropped, lastDropped = {} }) =>
    Object.entries(lastDropped).flatMap(([reason, last]) => {
      const what = DROP_DESCRIPTIONS[reason];
      if (what === undefined || at - last.at > ALARM_DURATION_MS) return [];
      return [
        `${name} is dropping advertisements ${what} (${dropped[reason] ?? 1} dropped, the last from ${last.source})`,
      ];
    }),
  );
}

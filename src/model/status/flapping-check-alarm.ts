/** Formats the alarm for a flapping health check, which repeatedly changes between up and down. */
import type { CheckState } from './agent-state.ts';

/**
 * Returns an alarm if the health check is flapping, and otherwise an empty list. The alarm does not name the service,
 * so that services that share a check produce the same text.
 */
export function formatFlappingAlarm({ realserver, check, flapping }: CheckState): string[] {
  if (flapping === undefined || flapping.undamped) return [];
  const { falls, rise } = flapping;
  return [
    `${realserver} is flapping: check ${check} failed ${falls} times recently, and must now pass ${rise} times in a row`,
  ];
}

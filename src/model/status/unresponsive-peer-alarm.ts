/**
 * Formats the alarm about a peer director from whose agent no messages arrive. Alarms are plain strings without a code,
 * so lvsctl recognizes this alarm by its wording. The agent and lvsctl both take the wording from here. Do not change
 * it: agents of release 0.1.0 send the same text.
 */

export function formatSilentPeer(director: string): string {
  return `${director} was not heard from`;
}

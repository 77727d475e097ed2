/**
 * Formats the alarm that an agent raises when it receives no messages from the agent on another director. Alarms are
 * plain strings without a code, so lvsctl recognizes this alarm by its wording. The agent and lvsctl both take the
 * wording from here. Do not change the wording, because agents of release 0.1.0 send the same text.
 */

export function formatSilentPeer(director: string): string {
  return `${director} was not heard from`;
}

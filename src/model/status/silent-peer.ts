/**
 * The alarm about a peer whose agent is silent. Alarms are plain strings in the released state format, so the agent and
 * lvsctl both take the identifying words from here. Agents of release 0.1.0 send the same words: do not change them.
 */

export function formatSilentPeer(director: string): string {
  return `${director} was not heard from`;
}

/**
 * Finds the agents that this lvsctl must not replace without being told to. Without an agent's state, lvsctl cannot tell
 * which VRRP changes are incompatible. A newer agent may also have stored data that an older one does not understand.
 * Does no I/O.
 */
import { getAgentCore } from '../../host/facts/agent-status.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';

/** Returns one sentence for each such agent. @param ownVersion - the version of lvsctl */
export function describeNewerAgents(snapshots: readonly HostSnapshot[], ownVersion: string): string[] {
  return snapshots.flatMap((snapshot) => {
    if (!('facts' in snapshot) || snapshot.target.wanted.director === null) return [];
    const { host } = snapshot.target.wanted;
    const { agent } = snapshot.facts;
    const version = getAgentCore(agent)?.version ?? agent?.installedVersion;
    if (version !== undefined && isNewer(version, ownVersion))
      return [`${host} has lvs-agent ${version}, and this lvsctl would downgrade it to ${ownVersion}`];
    return agent?.unreadable === undefined
      ? []
      : [`lvsctl cannot read the state of the agent on ${host}: ${agent.silence}`];
  });
}

/** Compares major, minor and patch numbers. A version without them, such as `development`, is never newer or older. */
function isNewer(version: string, than: string): boolean {
  const [left, right] = [version, than].map((text) => /^(\d+)\.(\d+)\.(\d+)/.exec(text)?.slice(1).map(Number));
  if (left === undefined || right === undefined) return false;
  const differences = left.map((part, index) => part - (right[index] ?? 0));
  return (differences.find((difference) => difference !== 0) ?? 0) > 0;
}

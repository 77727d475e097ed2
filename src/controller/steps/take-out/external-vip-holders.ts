/** Decides whether a director that has external VIPs may be taken out of service. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findExternalVipHolders, findExternalVipInterface } from '../../../model/status/external-vips.ts';

export interface ExternalVipRisks {
  /** The reasons why clients would certainly fail. */
  readonly objections: readonly string[];
  /** The VIPs that another director has too. lvsctl cannot see to which director the network sends their clients. */
  readonly warnings: readonly string[];
}

export function findExternalVipRisks(
  { externalVips = [] }: Pick<Config, 'externalVips'>,
  states: readonly AgentState[],
  director: string,
): ExternalVipRisks {
  const own = states.find((state) => state.director === director) ?? null;
  const [objections, warnings]: [string[], string[]] = [[], []];
  for (const vip of externalVips) {
    const device = findExternalVipInterface(own, vip);
    if (device === null) continue;
    const others = findExternalVipHolders(states, vip).filter((holder) => holder.director !== director);
    const peers = others.filter((holder) => device === 'lo' || holder.interface !== 'lo');
    if (device === undefined)
      objections.push(`${director} does not report whether it has the external VIP ${vip}; run lvsctl apply first`);
    else if (peers.length === 0)
      objections.push(
        `${director} has the external VIP ${vip}, which lvsctl cannot move; move it to another director first`,
      );
    else
      warnings.push(
        `${director} has the external VIP ${vip}, as does ${peers[0]?.director}; lvsctl cannot move its traffic, so clients fail while the network still sends them to ${director}`,
      );
  }
  return { objections, warnings };
}

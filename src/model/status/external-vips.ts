/** Reads from the agents' states which directors have the external VIPs, which lvsctl does not move. */

import type { AgentState } from './agent-state.ts';
import { listLeasedVips } from './announcements.ts';
import { type DirectorView, findReadState, listReadStates } from './director-view.ts';

export interface ExternalVipHolder {
  readonly director: string;
  readonly interface: string;
}

export function listHeldExternalVips({ externalVips = [] }: AgentState): string[] {
  return externalVips.flatMap((vip) => (vip.interface === null ? [] : [vip.address]));
}

/** Returns the interface of the VIP, null if the director does not have it, or undefined if the agent does not say. */
export function findExternalVipInterface(state: AgentState | null, vip: string): string | null | undefined {
  return state?.externalVips?.find(({ address }) => address === vip)?.interface;
}

export function findExternalVipHolders(states: readonly (AgentState | null)[], vip: string): ExternalVipHolder[] {
  return states.flatMap((state) => {
    const device = findExternalVipInterface(state, vip);
    return state === null || device == null ? [] : [{ director: state.director, interface: device }];
  });
}

export function listExternalVips(states: readonly (AgentState | null)[]): string[] {
  return [...new Set(states.flatMap((state) => state?.externalVips?.map(({ address }) => address) ?? []))];
}

/** Counts the VRRP instances, external VIPs and announced VIPs for which clients reach this director. */
export function countServingRoles(state: AgentState | null | undefined): number {
  if (state == null) return 0;
  return (
    state.vrrp.instances.filter((own) => own.state === 'MASTER').length +
    listHeldExternalVips(state).length +
    listLeasedVips(state).length
  );
}

/** Builds the table of external VIPs for `lvsctl status`, starting with the header row. */
export function buildExternalVipRows(views: readonly DirectorView[]): string[][] {
  const rows = listExternalVips(listReadStates(views)).flatMap((vip) =>
    views.map(({ director }) => {
      const device = findExternalVipInterface(findReadState(views, director), vip);
      if (device === undefined) return [vip, director, 'unknown', ''];
      return [vip, director, device === null ? 'absent' : 'present', device ?? ''];
    }),
  );
  return [['External VIP', 'Director', 'State', 'Interface'], ...rows];
}

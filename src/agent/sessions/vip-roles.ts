/** Tells which director serves a VIP. Does no I/O. */
import type { Address } from '../../model/address.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';

/** `own`: this director is the MASTER. `peer`: it is not. A VIP outside VRRP has no role. */
export type VipRoles = ReadonlyMap<Address, 'own' | 'peer'>;

/** Returns undefined while the VRRP process has not reported the roles. */
export function findVipRoles({ stored, vrrp }: Pick<AgentView, 'stored' | 'vrrp'>): VipRoles | undefined {
  const instances = listLocalInstances(stored);
  if (instances.length > 0 && vrrp.reported === null) return undefined;
  const masters = new Set(vrrp.instances.flatMap(({ name, state }) => (state === 'MASTER' ? name : [])));
  return new Map(
    instances.flatMap(({ name, addresses }) => addresses.map((vip) => [vip, masters.has(name) ? 'own' : 'peer'])),
  );
}

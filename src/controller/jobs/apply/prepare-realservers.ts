/**
 * Adds the new settings to a realserver before the directors use them. Removes added VIPs after an address conflict.
 */
import { getFamily } from '../../../model/address.ts';
import { FORWARDING_SYSCTLS } from '../../../model/firewall/director-faults.ts';
import type { ReturnRoute } from '../../host/desired/desired-host.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { buildAddOnlyState, buildReturnRouteState } from '../../host/operations/realserver-update-phases.ts';
import { convergeHost, type HostRun, type Run } from '../../steps/run/run.ts';

/**
 * A realserver that joins a working NAT cluster gets its return route now, because the MASTER sends it clients as soon
 * as its check passes. Otherwise the route must wait until a director has the gateway address.
 */
export function prepareRealserver(run: Run, host: HostRun): Promise<boolean> {
  const { target, facts } = host;
  const route = target.wanted.placed.returnRoute;
  const joins = route !== null && facts.placed.returnRoute === null && isGatewayWorking(run, route);
  const buildState = joins ? buildReturnRouteState : buildAddOnlyState;
  return convergeHost(run, host, buildState(target.wanted, facts), {
    doing: 'configuring the realserver',
    done: 'configured the realserver',
  });
}

function isGatewayWorking({ hosts }: Run, { via }: ReturnRoute): boolean {
  return hosts.some(({ target, facts: { agent, network, sysctls } }) => {
    if (target.wanted.director === null || sysctls[FORWARDING_SYSCTLS[getFamily(via)]] !== '1') return false;
    const isMaster = agent?.state?.vrrp.instances.some(({ state, vips }) => state === 'MASTER' && vips.includes(via));
    return isMaster || network.addresses.some(({ address }) => address === via);
  });
}

/** If an added VIP belongs to another host, the realserver could no longer reach that host. */
export function removeAddedVips(run: Run, host: HostRun, before: HostFacts): Promise<boolean> {
  const current = buildAddOnlyState(host.target.wanted, host.facts);
  const vips = current.placed.vips.filter(({ address }) => before.placed.vips.some((vip) => vip.address === address));
  return convergeHost(
    run,
    host,
    { ...current, placed: { ...current.placed, vips } },
    { doing: 'removing the new VIPs again', done: 'removed the new VIPs again' },
  );
}

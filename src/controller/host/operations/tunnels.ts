/** Adds and removes the tunnel endpoints of a realserver: tunl0, ip6tnl0, GUE ports and the GRE device. */

import type { Command } from '../../transport/shell/command.ts';
import type { RealserverNetwork } from '../desired/desired-host.ts';
import { buildGreArguments, GRE_DEVICE, IPV6_DEVICE } from '../desired/tunnels.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { getAddedNetwork } from './preexisting-network.ts';

type TunnelAction = readonly [Change, ...Command[]];

export const addTunnels: Operation = {
  name: 'tunnels',
  done: 'set up the tunnels',
  decide({ placed }, facts) {
    const { network, tunnels } = facts;
    const ports = placed.guePorts.filter((port) => !tunnels.guePorts.includes(port));
    return toResult(
      [
        ...listFallbackDevices(placed)
          .filter((device) => !network.up.includes(device))
          .map((device) =>
            addAction(
              `interface ${device} up`,
              'receives tunnelled packets',
              runCommand('ip', 'link', 'set', device, 'up'),
            ),
          ),
        ...ports.map((port) =>
          addAction(`GUE on UDP port ${port}`, 'missing', runCommand('ip', 'fou', 'add', 'port', String(port), 'gue')),
        ),
        ...planGreActions(placed, facts),
      ],
      'all tunnels are present',
    );
  },
};

/** The kernel creates tunl0 and ip6tnl0 itself. They get the packets that match no other tunnel. */
function listFallbackDevices({ tunnel, tunnel6 }: Pick<RealserverNetwork, 'tunnel' | 'tunnel6'>): string[] {
  return [...(tunnel ? ['tunl0'] : []), ...(tunnel6 ? [IPV6_DEVICE] : [])];
}

function planGreActions({ gre }: Pick<RealserverNetwork, 'gre'>, facts: HostFacts): TunnelAction[] {
  if (gre === null) return [];
  const up = runCommand('ip', 'link', 'set', GRE_DEVICE, 'up');
  const what = `interface ${GRE_DEVICE} (GRE to ${gre.local}${gre.checksum ? ', with checksum' : ''})`;
  const make = [runCommand('ip', ...buildGreArguments(gre)), up];
  const { gre: current } = facts.tunnels;
  if (needsGreRebuild({ gre }, facts)) {
    const why = 'recreated with new settings; tunnelled traffic is dropped until the directors are updated';
    return [[{ sign: '~', what, why }, runCommand('ip', 'link', 'del', GRE_DEVICE), ...make]];
  }
  if (current === null) return [addAction(what, 'missing', ...make)];
  return current.isUp ? [] : [addAction(`interface ${GRE_DEVICE} up`, 'receives tunnelled packets', up)];
}

/** Removes obsolete tunnels that lvsctl created. Other tunnels are not changed. */
export const removeTunnels: Operation = {
  name: 'former tunnels',
  done: 'removed the old tunnels',
  decide({ placed: desired }, facts) {
    const { network, tunnels } = facts;
    const placed = getAddedNetwork(facts);
    const ports = placed.guePorts.filter((port) => tunnels.guePorts.includes(port) && !desired.guePorts.includes(port));
    return toResult(
      [
        ...listFallbackDevices(placed)
          .filter((device) => !listFallbackDevices(desired).includes(device) && network.up.includes(device))
          .map((device) => removeAction(`interface ${device} up`, runCommand('ip', 'link', 'set', device, 'down'))),
        ...ports.map((port) =>
          removeAction(`GUE on UDP port ${port}`, runCommand('ip', 'fou', 'del', 'port', String(port))),
        ),
        ...(placed.gre !== null && desired.gre === null && tunnels.gre !== null
          ? [removeAction(`interface ${GRE_DEVICE}`, runCommand('ip', 'link', 'del', GRE_DEVICE))]
          : []),
      ],
      'no obsolete tunnels',
    );
  },
};

/** True if the GRE device exists but has the wrong address or checksum setting. */
export function needsGreRebuild(
  { gre }: Pick<RealserverNetwork, 'gre'>,
  { tunnels: { gre: current } }: HostFacts,
): boolean {
  return gre !== null && current !== null && (current.local !== gre.local || current.checksum !== gre.checksum);
}

/** True if the GRE device must be created or recreated. */
export function needsGreCreation(placed: Pick<RealserverNetwork, 'gre'>, facts: HostFacts): boolean {
  return (placed.gre !== null && facts.tunnels.gre === null) || needsGreRebuild(placed, facts);
}

/** True if the change removes a tunnel that directors may still be using. */
export function removesTunnel(desired: RealserverNetwork, placed: RealserverNetwork): boolean {
  return (
    listFallbackDevices(placed).some((device) => !listFallbackDevices(desired).includes(device)) ||
    placed.guePorts.some((port) => !desired.guePorts.includes(port)) ||
    (placed.gre !== null && desired.gre === null)
  );
}

function addAction(what: string, why: string, ...commands: readonly Command[]): TunnelAction {
  return [{ sign: '+', what, why }, ...commands];
}

function removeAction(what: string, ...commands: readonly Command[]): TunnelAction {
  return [{ sign: '-', what, why: 'no longer needed' }, ...commands];
}

function toResult(actions: readonly TunnelAction[], nothing: string) {
  return toOperationResult(
    actions.map(([change]) => change),
    actions.flatMap(([, ...commands]) => commands),
    nothing,
  );
}

/** Limits the TCP MSS that TUN realservers advertise, by setting `advmss` on their routes. */
import type { Command } from '../../transport/shell/command.ts';
import { getTunnelMss, getTunnelOverhead } from '../desired/tunnels.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { RouteFact } from '../facts/routes.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/**
 * Lowers the TCP MSS that a TUN realserver advertises, so that client packets still fit into the MTU after
 * encapsulation. Otherwise clients would depend on ICMP "fragmentation needed" messages from the director. In tests,
 * uploads hung when those messages were lost.
 *
 * The director cannot clamp the MSS, because the SYN-ACK bypasses it. lvsctl therefore sets `advmss` on the routes in
 * the realserver's main table. A smaller value set by the administrator is kept.
 */
export const tunnelMssOperation: Operation = {
  name: 'segment size',
  done: 'set the TCP segment size of the routes',
  decide({ placed }, facts) {
    const differing = facts.routes.flatMap((route) => diffRoute(route, placed, facts));
    return toOperationResult(
      differing.map(([change]) => change),
      differing.map(([, command]) => command),
      getTunnelOverhead(placed) === 0 ? 'no tunnels are used' : 'the MSS already fits the tunnel',
    );
  },
};

type Placed = Parameters<typeof getTunnelOverhead>[0];

function diffRoute(route: RouteFact, placed: Placed, facts: HostFacts): (readonly [Change, Command])[] {
  if (NON_REPLY_DEVICES.has(route.device)) return [];
  const { advmss } = route;
  const desiredMss = getTunnelMss(route.mtu, getTunnelOverhead(placed));
  const wasSetByLvsctl = advmss !== null && advmss === getTunnelMss(route.mtu, getTunnelOverhead(facts.placed));
  const what = `advmss of route ${route.words.slice(0, 3).join(' ')}`;
  if (desiredMss === null) {
    if (!wasSetByLvsctl) return [];
    return [[{ sign: '-', what, why: 'tunnels are no longer used' }, buildRouteChange(route, [])]];
  }
  if (advmss !== null && (advmss === desiredMss || (advmss < desiredMss && !wasSetByLvsctl))) return [];
  const why = `client packets must fit through the tunnel; currently ${advmss ?? 'not set'}`;
  return [
    [{ sign: '~', what: `${what} = ${desiredMss}`, why }, buildRouteChange(route, ['advmss', String(desiredMss)])],
  ];
}

/** The devices through which replies never leave, so their routes need no `advmss`. */
const NON_REPLY_DEVICES: ReadonlySet<string> = new Set(['lo', 'tunl0', 'lvs-gre']);

function buildRouteChange({ words }: RouteFact, extraArgs: readonly string[]): Command {
  return runCommand('ip', 'route', 'change', ...words, ...extraArgs);
}

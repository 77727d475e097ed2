/** Checks that a director can announce its VIPs. Each message gives the cause and the fix. */

import { isInNetwork } from '../../../model/address.ts';
import { type Finding, hostFinding } from '../../../model/finding.ts';
import { BIRD_UNIT } from '../desired/bird-config.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { SystemFacts } from '../facts/os-and-architecture.ts';
import type { RoutingDaemonFacts } from '../facts/routing-daemon.ts';
import { listBfdPortWarnings } from './bfd-port.ts';
import { formatBirdInstallation } from './install-commands.ts';

export function findBgpProblems({ director }: DesiredHost, facts: HostFacts): Finding[] {
  const bird = facts.routingDaemon;
  if (director?.bgp?.birdConfig === undefined || bird === undefined) return [];
  const rival = findRival(bird, facts.units[BIRD_UNIT]?.active ?? false);
  if (rival !== undefined)
    return [
      hostFinding(
        'host.conflict',
        `${rival}, and a second routing configuration would reset its sessions`,
        `Set \`daemon: external\` under \`bgp\`, and give that daemon the lines of \`lvsctl export bird\` or \`lvsctl export frr\`.`,
      ),
    ];
  const routed = director.bgp.routers.filter((router) => facts.network.ways[router]?.via !== null);
  return [
    ...findVersionProblems(bird, director.bgp.bfdPorts !== undefined, facts.system),
    ...routed.map((router) =>
      hostFinding(
        'host.not_on_link',
        `the BGP router ${router} is not in a network of this director`,
        `Correct its \`address\`, or limit the router with \`directors\`. Multihop sessions need \`daemon: external\`.`,
      ),
    ),
  ];
}

function findVersionProblems({ version }: RoutingDaemonFacts, hasBfd: boolean, system: SystemFacts): Finding[] {
  const found = version === null ? 'it is not installed' : `this host has BIRD ${version}`;
  if (version === null || /^v?1\./.test(version))
    return [
      hostFinding(
        'host.unsupported',
        `BIRD 2 is required to announce VIPs, but ${found}`,
        formatBirdInstallation(system),
      ),
    ];
  if (!hasBfd || !/^v?2\.0\.[0-7](?!\d)/.test(version)) return [];
  return [
    hostFinding(
      'host.unsupported',
      `BFD requires BIRD 2.0.8 or later, but ${found}`,
      `Set \`bfd: false\` for each router under \`bgp.peers\`, or upgrade to a system with a newer BIRD, such as Debian 12. Without BFD, a router notices a crash only after \`hold_time\`.`,
    ),
  ];
}

function findRival(bird: RoutingDaemonFacts, isUnitActive: boolean): string | undefined {
  const own = isUnitActive ? bird.running.indexOf('bird') : -1;
  const other = bird.running.find((_, index) => index !== own);
  if (other !== undefined)
    return `the routing daemon ${other} already runs${other === 'bird' ? ` outside ${BIRD_UNIT}` : ''}`;
  if (bird.file === 'foreign') return `${bird.path} already configures routing`;
  if (bird.hasOwnArguments) return `${BIRD_UNIT} starts BIRD with arguments of its own`;
  if (bird.startsFrrAtBoot) return 'FRR starts at boot with bgpd or bfdd';
  const isOwnPort = isUnitActive && bird.file !== 'unused';
  return bird.isBgpPortOpen && !isOwnPort ? 'another program listens on the BGP port 179' : undefined;
}

export function listBgpWarnings(desired: DesiredHost, facts: HostFacts): Finding[] {
  const [{ director }, { routingDaemon, network }] = [desired, facts];
  if (director?.bgp === undefined) return [];
  const { vips, birdConfig } = director.bgp;
  const own = network.addresses.filter(({ address }) => director.interfaces.some((dip) => dip.address === address));
  const onLink = vips.filter((vip) => own.some(({ address, prefixLength }) => isInNetwork(vip, address, prefixLength)));
  const hasDaemon = routingDaemon === undefined || routingDaemon.running.length > 0 || routingDaemon.isBgpPortOpen;
  return [
    ...onLink.map((vip) =>
      hostFinding(
        'host.bgp_doubt',
        `the announced VIP ${vip} is in a network of this director`,
        `Clients in that network do not use the router, and no director answers ARP or neighbour discovery for it. Choose a VIP outside that network.`,
      ),
    ),
    ...listBfdPortWarnings(desired, facts),
    ...(birdConfig === undefined && !hasDaemon
      ? [
          hostFinding(
            'host.bgp_doubt',
            `no BGP daemon runs, so no router may learn the VIPs`,
            `Start a routing daemon that exports the addresses of the interface ${director.bgp.leaseInterface} (see \`lvsctl export bird\` and \`lvsctl export frr\`), or set \`daemon: bird\`.`,
          ),
        ]
      : []),
  ];
}

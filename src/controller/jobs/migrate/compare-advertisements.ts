/**
 * Compares the advertisements that were captured on a director with those that its agent would send and accept. Only a
 * MASTER advertises, so a MASTER is judged by its own packets and a BACKUP by the packets that it receives. Does no I/O.
 */
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig, VrrpRouterConfig } from '../../../model/config/vrrp-instance.ts';
import type { CapturedAdvertisement } from './captured-advertisements.ts';
import { combineFindings, type Findings } from './findings.ts';

/** The name by which `--accept-loss` accepts that the advertisements were not compared. */
export const UNVERIFIED_ADVERTISEMENTS = 'advertisements';

export interface Capture {
  readonly director: string;
  readonly ownAddresses: readonly Address[];
  readonly packets: readonly CapturedAdvertisement[];
}

/** An instance as one director runs it. */
interface Router {
  readonly instance: InstanceConfig;
  readonly self: VrrpRouterConfig;
  readonly peers: readonly Address[];
}

export function listRouters({ instances }: Config, director: string): Router[] {
  return instances.flatMap((instance) => {
    const self = instance.speakers.find((speaker) => speaker.director === director);
    const others = instance.speakers.flatMap((speaker) => (speaker === self ? [] : (speaker.source ?? [])));
    return self === undefined ? [] : [{ instance, self, peers: [...others, ...instance.foreignPeers] }];
  });
}

export function compareAdvertisements(config: Config, { director, ownAddresses, packets: all }: Capture): Findings {
  const routers = listRouters(config, director);
  // A bridge or a promiscuous interface also shows the packets of other hosts.
  const isOwn = ({ isOutgoing, source, destination }: CapturedAdvertisement): boolean =>
    ownAddresses.includes(isOutgoing ? source : destination);
  const packets = all.filter((packet) => packet.isOutgoing || isOwn(packet) || isMulticast(packet));
  const unknown = packets.filter(
    (packet) => isOwn(packet) && !routers.some((router) => hasSameVrid(router, packet) || hasCommonVip(router, packet)),
  );
  const losses = unknown.map(({ source, vrid, addresses }) => ({
    name: 'vrrp_instance',
    message: `${source} advertises VRID ${vrid} (${formatAddresses(addresses)}), but the topology has no such instance`,
  }));
  return combineFindings([...routers.map((router) => judgeRouter(router, routers, packets)), { losses }]);
}

function judgeRouter(
  router: Router,
  routers: readonly Router[],
  packets: readonly CapturedAdvertisement[],
): Partial<Findings> {
  const { instance, self, peers } = router;
  const isForSibling = (packet: CapturedAdvertisement): boolean =>
    routers.some((other) => other !== router && hasSameVrid(other, packet) && hasCommonVip(other, packet));
  const withVip = packets.filter((packet) => hasCommonVip(router, packet) && !isForSibling(packet));
  // An unrelated cluster on the same network may use the same VRID.
  const fromRouters = packets.filter(
    (packet) => hasSameVrid(router, packet) && (packet.isOutgoing || peers.includes(packet.source)),
  );
  const heard = [...withVip, ...fromRouters].filter((packet) => packet.interface === self.interface);
  if (heard.length > 0) return combineFindings(heard.map((packet) => judgePacket(router, packet)));
  const elsewhere = withVip.find(({ isOutgoing }) => isOutgoing);
  if (elsewhere !== undefined)
    return {
      problems: describeDifferences(router, elsewhere, compare('interface', elsewhere.interface, self.interface)),
    };
  const message = `${instance.name}: no advertisement was seen on ${self.interface}, so it is not verified that keepalived and lvs-agent understand each other`;
  return { losses: [{ name: UNVERIFIED_ADVERTISEMENTS, message }] };
}

function hasSameVrid({ instance }: Router, { vrid, family }: CapturedAdvertisement): boolean {
  return instance.vrid === vrid && instance.family === family;
}

function hasCommonVip({ instance }: Router, { addresses }: CapturedAdvertisement): boolean {
  return instance.vips.some(({ address }) => addresses.includes(address));
}

function isMulticast({ destination }: CapturedAdvertisement): boolean {
  return /^(22[4-9]\.|23\d\.|ff[0-9a-f]{2}:)/.test(destination);
}

function judgePacket(router: Router, packet: CapturedAdvertisement): Partial<Findings> {
  const { instance, self } = router;
  const interval = compare('interval', `${packet.intervalMs} ms`, `${instance.advertIntervalMs} ms`);
  const source = packet.isOutgoing && self.source !== null ? compare('source', packet.source, self.source) : [];
  const [isV2, isUnicast] = [instance.version === 2, instance.transport === 'unicast'];
  const vips = instance.vips.map(({ address }) => address);
  const fatal = [
    ...compare('version', packet.version, instance.version),
    ...compare('VRID', packet.vrid, instance.vrid),
    ...(isV2 ? interval : []),
    ...compareAuthentication(instance, packet),
    ...compare('addresses', formatAddresses(packet.addresses), formatAddresses(vips)),
    ...compareChecksum(instance, packet),
    ...(isUnicast ? source : []),
    ...compareEndpoints(router, packet),
  ];
  // A version 3 BACKUP adopts the MASTER's interval, and multicast is accepted from any source.
  const tolerated = [...(isV2 ? [] : interval), ...(isUnicast ? [] : source)];
  return {
    problems: describeDifferences(router, packet, fatal),
    warnings: describeDifferences(router, packet, tolerated),
  };
}

function compareAuthentication({ authentication, hmac }: InstanceConfig, packet: CapturedAdvertisement): string[] {
  if (packet.trailerBytes > 0 && hmac === null) return ['a signature (auth_hmac), but the topology has no `hmac`'];
  const wanted = authentication?.type === 'ah' ? 'AH' : 'PASS';
  const types = compare('authentication', packet.authentication, authentication === null ? 'none' : wanted);
  if (types.length > 0 || authentication === null) return types;
  return packet.hasPassword(authentication.pass.value) ? [] : ['a different password than the topology'];
}

function compareChecksum({ version, checksum }: InstanceConfig, packet: CapturedAdvertisement): string[] {
  if (packet.checksum === null || packet.version !== version) return [];
  return compare('checksum', packet.checksum, version === 2 ? 'plain' : checksum);
}

function compareEndpoints({ instance, self, peers }: Router, packet: CapturedAdvertisement): string[] {
  const { isOutgoing, source, destination, ttl } = packet;
  const transport = compare('transport', isMulticast(packet) ? 'multicast' : 'unicast', instance.transport);
  if (transport.length > 0) return transport;
  if (instance.transport === 'multicast')
    return [...compare('group', destination, instance.multicastGroup), ...compare('TTL', ttl, 255)];
  const [role, peer] = isOutgoing ? ['destination', destination] : ['source', source];
  return [
    ...(peers.includes(peer) ? [] : [`${role} ${peer}, which is not a peer in the topology`]),
    ...(isOutgoing || self.source === null ? [] : compare('destination', destination, self.source)),
  ];
}

function compare(field: string, captured: string | number, wanted: string | number): string[] {
  return captured === wanted ? [] : [`${field} ${captured}, but the topology has ${wanted}`];
}

function formatAddresses(addresses: readonly Address[]): string {
  return [...addresses].sort().join(' ') || 'none';
}

function describeDifferences(
  { instance }: Router,
  { source }: CapturedAdvertisement,
  all: readonly string[],
): string[] {
  return all.map((difference) => `${instance.name}: the advertisements from ${source} have ${difference}`);
}

/** Finds out with real packets which of a director's required traffic passes its firewall. */
import { buildDesiredHosts } from '../../../src/controller/host/desired/compute-desired-state.ts';
import { addressToBytes } from '../../../src/model/address.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import type { FirewalledDirector } from './firewalled-director.ts';

const TOPOLOGY = `
cluster: shop
firewall: manage
directors:
  lb1: { dip: { eth1: [10.77.1.11, 'fd77:1::11'], eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: [10.77.1.12, 'fd77:1::12'], eth2: 10.77.2.12 } }
realservers:
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
  web2: { rip: [10.77.1.22, 'fd77:1::22'] }
sync: { interface: eth1 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100, 10.77.1.101, 10.77.2.1], prefer: [lb1, lb2], transport: multicast }
  six: { vrid: 52, vips: ['fd77:1::100'], prefer: [lb1, lb2], transport: unicast }
services:
  dr: { listen: 10.77.1.100:80, mode: dr, realservers: [web2] }
  dns: { listen: 10.77.1.100:53/udp, mode: dr, realservers: [web2] }
  six: { listen: '[fd77:1::100]:443', mode: dr, realservers: [web2] }
  nat: { listen: 10.77.1.101:8080, mode: nat, realservers: [{ name: web1, port: 81 }] }
`;

export const { config: CONFIG } = storedConfig(TOPOLOGY);
export const [LB1] = buildDesiredHosts(CONFIG);

/** Has services with source NAT on the VIPs of the DR services. */
export const [SHARING_LB1] = buildDesiredHosts(
  storedConfig(`${TOPOLOGY}  four: { listen: 10.77.1.100:81, mode: nat, source_nat: true, realservers: [web2] }
  nat6: { listen: '[fd77:1::100]:81', mode: nat, source_nat: true, realservers: [web2] }
`).config,
);

const CLIENT = { 4: '198.51.100.7', 6: '2001:db8::7' };
const PROTOCOL_NUMBERS = { icmp: 1, tcp: 6, udp: 17, icmpv6: 58, vrrp: 112 };
const [FIN, SYN, ACK] = [1, 2, 16];
const OWN_ADDRESS = '10.77.1.11';
const CLIENT_PORT = 40_000;

/**
 * Stands where IPVS takes a packet: after the firewall's chains, and before conntrack confirms the entry. Each test packet
 * has its number in the DSCP field.
 */
function buildObserver(count: number) {
  const rules = Array.from({ length: count }, (_, index) => index + 1).flatMap((number) =>
    ['ip', 'ip6'].map((family) => `${family} dscp ${number} counter drop comment "${number}"`),
  );
  const chain = (hook: string) => `chain ${hook} {\ntype filter hook ${hook} priority 98;\n${rules.join('\n')}\n}`;
  return `nft -f - <<'END'\ntable inet observer {\n${chain('input')}\n${chain('forward')}\n}\nEND`;
}

/** Sets the checksum of RFC 9293 section 3.1, because conntrack takes a packet with a wrong one for INVALID. */
function buildSegment({ protocol, from, to, ports, flags }) {
  const segment = Buffer.alloc(20);
  segment.writeUInt16BE(ports[0], 0);
  segment.writeUInt16BE(ports[1], 2);
  if (protocol === 'tcp') segment.set([0x50, flags, 0xff, 0xff], 12);
  else segment.writeUInt16BE(segment.length, 4);
  const pseudoHeader = [
    ...addressToBytes(from),
    ...addressToBytes(to),
    0,
    PROTOCOL_NUMBERS[protocol],
    0,
    segment.length,
  ];
  segment.writeUInt16BE(computeChecksum([...pseudoHeader, ...segment]), protocol === 'tcp' ? 16 : 6);
  return segment;
}

function computeChecksum(bytes) {
  return 0xffff - (bytes.reduce((total, byte, index) => total + (index % 2 ? byte : byte << 8), 0) % 0xffff);
}

/** Builds a router's "too big" message about an answer from the VIP. The kernel sets the checksum of ICMPv6. */
function buildIcmpError({ family, icmpError }, client, vip) {
  const ports = [icmpError.quotedPorts?.[0] ?? 80, CLIENT_PORT];
  const header = family === 4 ? [0x45, 0, 0, 40, 0, 0, 0x40, 0, 64, 6, 0, 0] : [0x60, 0, 0, 0, 0, 20, 6, 64];
  const message = Buffer.from([
    ...(family === 4 ? [3, 4] : [2, 0]),
    ...Buffer.from('000000000500', 'hex'),
    ...header,
    ...addressToBytes(vip),
    ...addressToBytes(client),
    ...buildSegment({ protocol: 'tcp', from: vip, to: client, ports, flags: ACK }),
  ]);
  if (family === 4) message.writeUInt16BE(computeChecksum([...message]), 2);
  return message;
}

function listPayloads(traffic, from, to) {
  const { protocol, port, forwarded } = traffic;
  if (traffic.icmpError) return [buildIcmpError(traffic, from, to)];
  if (protocol === 'vrrp') return [Buffer.alloc(12, 0x31)];
  if (protocol === 'icmpv6') return [Buffer.from([port, 0, 0, 0, 0, 0, 0, 0, ...addressToBytes(to)])];
  const ports = forwarded ? [port, CLIENT_PORT] : [CLIENT_PORT, port];
  // conntrack sees both directions of other TCP traffic, so only its first packet can be tested alone.
  const isWhole = !traffic.halfSeen && !forwarded;
  const stages = protocol === 'udp' ? [0] : isWhole ? [SYN] : [forwarded ? SYN | ACK : SYN, ACK, FIN | ACK];
  return stages.map((flags) => buildSegment({ protocol, from, to, ports, flags }));
}

function listPackets(traffic) {
  const { family, protocol, forwarded } = traffic;
  const from =
    traffic.source ?? forwarded?.from ?? (protocol === 'icmpv6' && !traffic.icmpError ? 'fd77:1::12' : CLIENT[family]);
  const to = traffic.destination ?? (forwarded ? CLIENT[family] : 'fd77:1::100');
  return listPayloads(traffic, from, to).map((payload) => ({ traffic, from, to, payload }));
}

function buildSendCommand({ traffic: { family, protocol, forwarded }, from, to, payload }, index: number) {
  const tos = (index + 1) << 2;
  // The director's own multicast has TTL 0, and returns to it on the sync interface.
  const isOwn = from === OWN_ADDRESS;
  const ttl = isOwn ? `0,ip-multicast-if=${from}` : 255;
  const address =
    family === 4
      ? `IP4-SENDTO:${to}:${PROTOCOL_NUMBERS[protocol]},bind=${from},tos=${tos},ttl=255,ip-multicast-ttl=${ttl}`
      : `IP6-SENDTO:[${to}]:${PROTOCOL_NUMBERS[protocol]},bind=[${from}],ipv6-tclass=${tos},ipv6-unicast-hops=255`;
  const bytes = [...payload].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  const sender = isOwn ? '' : `nsenter --net=/run/netns/${forwarded ? 'back' : 'front'} `;
  return `printf '${bytes}' | ${sender}socat -u - '${address}'`;
}

/** Returns the traffic of which at least one packet was dropped. A veth pair delivers a packet before `send` returns. */
export async function findDroppedTraffic(director: FirewalledDirector, inbound = LB1.inbound) {
  const packets = inbound.flatMap(listPackets);
  const listing = await director.sh(`${buildObserver(packets.length)}
${packets.map(buildSendCommand).join('\n')}
nft list table inet observer
nft delete table inet observer`);
  const arrived = [...listing.matchAll(/packets [1-9].* comment "(\d+)"/g)].map(([, number]) => Number(number) - 1);
  return inbound.filter((traffic) =>
    packets.some((packet, index) => packet.traffic === traffic && !arrived.includes(index)),
  );
}

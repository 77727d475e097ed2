/**
 * Answers every ARP request on eth1, like a router with proxy ARP for its whole network. Unlike Linux proxy ARP, it
 * also answers ARP probes.
 */
import { ETH_P_ARP } from '../../../src/agent/kernel/linux-abi.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { encodePacketSockaddr } from '../../../src/agent/kernel/socket-address.ts';

/** AF_PACKET, SOCK_RAW. */
const [FAMILY, RAW] = [17, 3];
const [mac = ''] = process.argv.slice(2);
const ownMac = Buffer.from(mac.replaceAll(':', ''), 'hex');

const rawio = loadRawio();
const fd = rawio.socket(FAMILY, RAW, 0);
const link = encodePacketSockaddr(rawio.ifIndex('eth1'), ETH_P_ARP);
if (rawio.bind(fd, link) < 0) throw new Error('cannot bind the packet socket');
rawio.poll(fd, 1, () => {
  const frame = Buffer.alloc(64);
  while (rawio.recvmsg(fd, frame, null, null, 0) > 0) if (frame.readUInt16BE(20) === 1) answer(frame);
});
console.log('ready');

/** RFC 826 offsets, including the Ethernet header: sender MAC 22, sender IP 28, target MAC 32, target IP 38. */
function answer(request: Buffer): void {
  const [senderMac, target] = [request.subarray(22, 28), request.subarray(38, 42)];
  const start = Buffer.from('08060001080006040002', 'hex');
  const reply = Buffer.concat([senderMac, ownMac, start, ownMac, target, senderMac, request.subarray(28, 32)]);
  rawio.sendmsg(fd, reply, link, null, 0);
  console.log(`replied for ${target.join('.')}`);
}

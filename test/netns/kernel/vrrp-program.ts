/**
 * Exercises VRRP sockets and raw frames between two namespaces. The main process runs the cases in sequence, and a
 * child process (the peer) prints each packet that it receives as a line of JSON.
 */
import { execFileSync, spawn } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { openFrameSender } from '../../../src/agent/kernel/packet-frame-sender.ts';
import { openVrrpNetwork } from '../../../src/agent/kernel/raw-vrrp-socket.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { openAddresses } from '../../../src/agent/kernel/rtnetlink-addresses.ts';
import type { VrrpPacket, VrrpSocketOptions } from '../../../src/agent/kernel/vrrp-socket.ts';
import type { Address } from '../../../src/model/address.ts';
import { waitUntil } from '../../wait.ts';
import { ip, printResult } from './namespace.ts';

const address = (text: string): Address => text as Address;
const isPeer = process.argv[2] === 'peer';
const [mine, peer, mine6, peer6] = (
  isPeer ? ['10.1.1.2', '10.1.1.1', 'fd00::2', 'fd00::1'] : ['10.1.1.1', '10.1.1.2', 'fd00::1', 'fd00::2']
).map(address) as [Address, Address, Address, Address];

const sockets: Readonly<Record<string, VrrpSocketOptions>> = {
  multicast: { interface: 'eth1', family: 4, source: mine, transport: 'multicast', group: address('224.0.0.18') },
  unicast: { interface: 'eth1', family: 4, source: mine, transport: 'unicast', group: address('224.0.0.18') },
  multicast6: { interface: 'eth1', family: 6, source: mine6, transport: 'multicast', group: address('ff02::12') },
  unicast6: { interface: 'eth1', family: 6, source: mine6, transport: 'unicast', group: address('ff02::12') },
};
/** For IPv6, the payload needs room for the checksum that the kernel writes at offset 6. */
const payload = (tag: number): Uint8Array => Uint8Array.of(0x31, tag, 100, 0, 0, 100, 0, 0);

const rawio = loadRawio();
const addresses = openAddresses(rawio);
const network = openVrrpNetwork({ rawio, clock: systemClock, addresses });
const received: { readonly socket: string; readonly packet: VrrpPacket }[] = [];
const errors: string[] = [];
const open = Object.fromEntries(
  Object.entries(sockets).map(([name, options]) => [
    name,
    network.open(options, {
      onPacket: (packet) => {
        received.push({ socket: name, packet });
        if (isPeer) console.log(JSON.stringify({ socket: name, ...packet, payload: [...packet.payload] }));
      },
      onError: (error) => errors.push(error.message),
    }),
  ]),
);
const getSocket = (name: string) => {
  const found = open[name];
  if (found === undefined) throw new RangeError(name);
  return found;
};

function configure(): void {
  ip(`address replace ${mine}/24 dev eth1`);
  ip(`address replace ${mine6}/64 dev eth1 nodad`);
  ip('link set eth1 up');
}

async function runPeer(): Promise<void> {
  for (;;) {
    await waitUntil('eth1 appears', () => addresses.links().some(({ name }) => name === 'eth1'), 20_000);
    configure();
    console.log('"ready"');
    await waitUntil('eth1 disappears', () => !addresses.links().some(({ name }) => name === 'eth1'), 20_000);
    console.log('"gone"');
  }
}

async function runMain(): Promise<void> {
  const child = spawn('unshare', ['--net', process.execPath, import.meta.filename, 'peer'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const getNamespaceId = (pid: number | string): string => readlinkSync(`/proc/${pid}/ns/net`);
  await waitUntil('the peer is in its own namespace', () => getNamespaceId(child.pid ?? '') !== getNamespaceId('self'));
  const peerMessages: unknown[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => peerMessages.push(JSON.parse(line)));
  const connect = async (): Promise<void> => {
    const readyCount = peerMessages.filter((candidate) => candidate === 'ready').length;
    ip(`link add eth1 address 02:00:00:00:00:01 type veth peer name eth1 netns ${child.pid}`);
    configure();
    await waitUntil(
      'the peer is ready',
      () => peerMessages.filter((candidate) => candidate === 'ready').length > readyCount,
    );
    await waitUntil('eth1 is running', () => addresses.links().some(({ name, running }) => name === 'eth1' && running));
  };
  const packets = (): Record<string, unknown>[] =>
    peerMessages.filter((candidate): candidate is Record<string, unknown> => typeof candidate === 'object');
  /** Resends until the peer receives the packet, because IPv6 neighbour discovery can lag behind link up. */
  const send = async (name: string, tag: number, destination: Address): Promise<unknown> => {
    const has = (): boolean =>
      packets().some((candidate) => candidate['socket'] === name && (candidate['payload'] as number[])[1] === tag);
    await waitUntil(`packet ${tag} arrives at ${name}`, () => {
      if (!has()) getSocket(name).send(payload(tag), destination);
      return has();
    });
    return packets().find((candidate) => candidate['socket'] === name && (candidate['payload'] as number[])[1] === tag);
  };

  const result: Record<string, unknown> = {
    beforeInterface: getSocket('multicast').send(payload(1), address('224.0.0.18'))?.message,
  };
  await connect();
  result['errorsBefore'] = errors.splice(0);
  result['multicast'] = await send('multicast', 2, address('224.0.0.18'));
  result['unicast'] = await send('unicast', 3, peer);
  result['multicast6'] = await send('multicast6', 4, address('ff02::12'));
  result['unicast6'] = await send('unicast6', 5, peer6);
  result['unicastReceivedMulticast'] = packets().some(
    (candidate) => candidate['socket'] === 'unicast' && candidate['destination'] === '224.0.0.18',
  );
  result['ownPacketsReceived'] = received.length;

  // The same socket must work after link down and up.
  ip('link set eth1 down');
  result['whileDown'] = getSocket('multicast').send(payload(6), address('224.0.0.18'))?.code;
  configure();
  result['afterUp'] = await send('multicast', 7, address('224.0.0.18'));

  // Recreate the interface with the same name.
  ip('link del eth1');
  await waitUntil('the peer loses eth1', () => peerMessages.includes('gone'));
  await connect();
  result['recreated'] = await send('multicast', 8, address('224.0.0.18'));

  // Send a raw frame: a gratuitous ARP for 10.1.1.100.
  const frames = openFrameSender(rawio);
  const mac = [2, 0, 0, 0, 0, 1];
  const vip = [10, 1, 1, 100];
  const arp = [0, 1, 8, 0, 6, 4, 0, 1, ...mac, ...vip, 0, 0, 0, 0, 0, 0, ...vip];
  const frame = Uint8Array.from([255, 255, 255, 255, 255, 255, ...mac, 8, 6, ...arp]);
  const peerIp = (args: string): string =>
    execFileSync('nsenter', ['-t', String(child.pid), '-n', 'ip', ...args.split(' ')], { encoding: 'utf8' });
  peerIp('neighbour replace 10.1.1.100 lladdr 02:99:99:99:99:99 dev eth1 nud stale');
  await waitUntil('the neighbour learns the MAC', () => {
    frames.sendFrame('eth1', frame);
    return peerIp('neighbour show 10.1.1.100').includes('02:00:00:00:00:01');
  });
  result['neighbour'] = peerIp('neighbour show 10.1.1.100').trim();
  result['noInterface'] = frames.sendFrame('nope', frame)?.message;
  for (const socket of Object.values(open)) socket.close();
  frames.close();
  addresses.close();
  child.kill('SIGKILL');
  printResult(result);
}

await (isPeer ? runPeer() : runMain());

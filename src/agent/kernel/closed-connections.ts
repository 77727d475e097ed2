/**
 * TCP connections that have ended and that IPVS remembers for two minutes all the same. A director that stands by has them from
 * connection sync, and takes packets of a new connection from the same port for theirs when it has not seen its beginning.
 * The kernel has no way to forget one, but believes what connection sync says: here this host says it to itself.
 */
import { createSocket } from 'node:dgram';
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { type Address, addressBytes, addressFromBytes, familyOf } from '../../model/address.ts';
import { endingMessages, type SyncedConnection } from '../wire/ipvs-sync.ts';

export interface SyncPlace {
  /** Where this host's daemons speak. */
  readonly device: string;
  readonly address: Address;
  readonly id: number;
  readonly group: Address;
  readonly port: number;
}

export interface ClosedConnections {
  /** Resolves when those to these addresses are forgotten: after a second, if there were any. @throws Error */
  forget(vips: readonly Address[], place: SyncPlace): Promise<void>;
}

/** The second of the messages, and what the kernel's timers may add. */
const FORGOTTEN_MS = 1_100;

const TABLE = '/proc/net/ip_vs_conn';
/** Whoever waits for this has little time: of a very big table only the beginning is read. */
const LONGEST_MS = 500;

export const systemClosedConnections: ClosedConnections = {
  async forget(vips, place) {
    const closed = await closedIn(vips);
    if (closed.length === 0) return;
    await say(endingMessages(place.id, closed), place);
    await pause(FORGOTTEN_MS);
  },
};

async function closedIn(vips: readonly Address[]): Promise<SyncedConnection[]> {
  const untilMs = performance.now() + LONGEST_MS;
  const listeners = new Set(vips.map(kernelAddress));
  const found: SyncedConnection[] = [];
  const lines = createInterface({ input: createReadStream(TABLE, 'latin1') });
  for await (const line of lines) {
    const connection = closedConnection(line, listeners);
    if (connection !== undefined) found.push(connection);
    if (performance.now() > untilMs) break;
  }
  return found;
}

const CLOSED = /^(FIN_WAIT|TIME_WAIT|CLOSE|CLOSE_WAIT|LAST_ACK)$/;

/** @param listeners - as the kernel writes addresses @returns undefined: it is none of them, or has not ended */
export function closedConnection(line: string, listeners: ReadonlySet<string>): SyncedConnection | undefined {
  const [protocol, client = '', clientPort = '', virtual = '', virtualPort = '', destination = '', port = '', state] =
    line.trimStart().split(/\s+/);
  if (protocol !== 'TCP' || !listeners.has(virtual) || state === undefined || !CLOSED.test(state)) return undefined;
  return {
    client: addressIn(client),
    virtual: addressIn(virtual),
    destination: addressIn(destination),
    clientPort: Number.parseInt(clientPort, 16),
    virtualPort: Number.parseInt(virtualPort, 16),
    destinationPort: Number.parseInt(port, 16),
  };
}

/** `0A4D0164`, `2001:0db8:0000:…` (ip_vs_conn.c, ip_vs_conn_seq_show). */
function kernelAddress(address: Address): string {
  const hex = Buffer.from(addressBytes(address)).toString('hex');
  return familyOf(address) === 4 ? hex.toUpperCase() : (hex.match(/.{4}/g) ?? []).join(':');
}

function addressIn(text: string): Address {
  return addressFromBytes(Buffer.from(text.replaceAll(':', ''), 'hex'));
}

/** The kernel's daemon is an ordinary thread, and what does not find room in its socket (208 KiB) is lost. */
const AT_ONCE = 16;
const BREATH_MS = 4;

/** With a TTL of 0 nothing of it leaves this host. */
async function say(messages: readonly Uint8Array[], { device, address, group, port }: SyncPlace): Promise<void> {
  const isIpv4 = familyOf(group) === 4;
  const socket = createSocket(isIpv4 ? 'udp4' : 'udp6');
  const broken = new Promise<never>((_resolve, reject) => socket.on('error', reject));
  const send = (message: Uint8Array) =>
    new Promise<void>((resolve, reject) => {
      socket.send(message, port, group, (error) => (error === null ? resolve() : reject(error)));
    });
  const all = async (): Promise<void> => {
    await new Promise<void>((resolve) => socket.bind(isIpv4 ? { address, port: 0 } : { port: 0 }, resolve));
    socket.setMulticastInterface(isIpv4 ? address : `::%${device}`);
    socket.setMulticastTTL(0);
    socket.setMulticastLoopback(true);
    for (let sent = 0; sent < messages.length; sent += AT_ONCE) {
      if (sent > 0) await pause(BREATH_MS);
      await Promise.all(messages.slice(sent, sent + AT_ONCE).map(send));
    }
  };
  try {
    await Promise.race([broken, all()]);
  } finally {
    socket.close();
  }
}

/** Implements {@link Ipvs} with generic netlink. */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { type IpvsChange, type ServiceId, type SyncDaemon, serviceKey } from '../../model/table/ipvs.ts';
import { decodeFamilyId, encodeFamilyRequest, GENL_ID_CTRL } from '../wire/genetlink.ts';
import { encodeChange, encodeDestinationDump } from '../wire/ipvs-codec.ts';
import { CMD, encodeCommand, IPVS_FAMILY } from '../wire/ipvs-command.ts';
import {
  decodeDaemon,
  decodeInfo,
  decodeTimeouts,
  encodeStartDaemon,
  encodeStopDaemon,
  encodeTimeouts,
} from '../wire/ipvs-settings-codec.ts';
import { NLMSG_HEADER } from '../wire/netlink.ts';
import type { Ipvs } from './ipvs.ts';
import { toChangeError } from './ipvs-error.ts';
import { ListingReader } from './ipvs-proc-listing.ts';
import { withRaisedBufferLimit } from './ipvs-sync-buffer-size.ts';
import { decodeDestinations, TableReader } from './ipvs-table-reader.ts';
import { IpvsNotLoadedError, KernelError } from './kernel-error.ts';
import { ENOENT, ESRCH, NETLINK_GENERIC } from './linux-abi.ts';
import { type Dump, decodeDump, NetlinkSocket, type RequestContext } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';
import { systemSysctls } from './sysctls.ts';

/**
 * The maximum size of one sendmsg call. The size is limited because the kernel processes the call synchronously, which
 * blocks the event loop.
 */
const CHUNK_BYTES = 32 * 1024;

/**
 * Opens the netlink connection to IPVS. The ip_vs module may be loaded later, so every call looks up its netlink family
 * until the family is found.
 * @throws KernelError
 */
export function openIpvs(rawio: Rawio): Ipvs {
  const socket = new NetlinkSocket(rawio, NETLINK_GENERIC);
  let familyId: number | undefined;
  const channel: IpvsChannel = {
    socket,
    getFamilyId: (operation) => {
      familyId ??= findFamily(socket, operation);
      return familyId;
    },
    resetFamilyId: () => {
      familyId = undefined;
    },
  };
  const listing = new ListingReader();
  const reader = new TableReader({
    services: (before) => dumpServices(channel, before),
    destinations: (id, before) => dumpDestinations(channel, id, before),
    listing: () => listing.read(),
  });
  return {
    info: async () => decodeInfo(query(channel, 'read IPVS info', encodeCommand(CMD.getInfo))),
    read: () => reader.read(),
    destinations: async (id) => decodeDestinations(dumpDestinations(channel, id), id),
    apply: (changes) => applyChanges(channel, changes, reader),
    flush: async () => sendCommand(channel, 'flush IPVS table', '', encodeCommand(CMD.flush)),
    timeouts: async () => decodeTimeouts(query(channel, 'read IPVS timeouts', encodeCommand(CMD.getConfig))),
    setTimeouts: async (timeouts) => sendCommand(channel, 'set IPVS timeouts', '', encodeTimeouts(timeouts)),
    daemons: async () => dump(channel, 'list sync daemons', '', encodeCommand(CMD.getDaemon)).map(decodeDaemon),
    startDaemon: async (daemon) => startDaemon(channel, daemon),
    stopDaemon: async (role, id) => stopDaemon(channel, role, id),
    close: () => socket.close(),
  };
}

interface IpvsChannel {
  readonly socket: NetlinkSocket;
  /**
   * Returns the ID of the generic netlink family of IPVS.
   * @throws IpvsNotLoadedError
   */
  getFamilyId(operation: string): number;
  resetFamilyId(): void;
}

function findFamily(socket: NetlinkSocket, operation: string): number {
  const request = { type: GENL_ID_CTRL, flags: 0, payload: encodeFamilyRequest(IPVS_FAMILY) };
  try {
    const reply = socket.request(request, { operation, target: '' });
    if (reply !== undefined) return decodeFamilyId(reply.payload);
  } catch (error) {
    if (!(error instanceof KernelError) || error.errno !== ENOENT) throw error;
  }
  throw new IpvsNotLoadedError(operation);
}

function sendCommand(channel: IpvsChannel, operation: string, target: string, payload: Uint8Array): void {
  channel.socket.request({ type: channel.getFamilyId(operation), flags: 0, payload }, { operation, target });
}

function query(channel: IpvsChannel, operation: string, payload: Uint8Array): Uint8Array {
  const context: RequestContext = { operation, target: '' };
  const reply = channel.socket.request({ type: channel.getFamilyId(operation), flags: 0, payload }, context);
  if (reply === undefined) throw new KernelError({ ...context, errno: 0, detail: 'the kernel did not answer' });
  return reply.payload;
}

function dump(channel: IpvsChannel, operation: string, target: string, payload: Uint8Array): Uint8Array[] {
  const request = { type: channel.getFamilyId(operation), flags: 0, payload };
  return decodeDump(channel.socket.dump(request, { operation, target })).map(({ payload }) => payload);
}

function startDaemon(channel: IpvsChannel, daemon: SyncDaemon): void {
  const target = `${daemon.role} dev ${daemon.interface}`;
  withRaisedBufferLimit(systemSysctls, () =>
    sendCommand(channel, 'start sync daemon', target, encodeStartDaemon(daemon)),
  );
}

function stopDaemon(channel: IpvsChannel, role: 'master' | 'backup', id: number): void {
  try {
    sendCommand(channel, 'stop sync daemon', role, encodeStopDaemon(role, id));
  } catch (error) {
    if (!(error instanceof KernelError) || error.errno !== ESRCH) throw error;
  }
}

/**
 * Reads the list of IPVS services from the kernel. Reloading the ip_vs module changes its netlink family ID, so the ID
 * is looked up again if the cached ID is no longer valid.
 */
function dumpServices(channel: IpvsChannel, before: Dump | undefined): Dump {
  const operation = 'read IPVS table';
  const read = (): Dump => {
    const request = { type: channel.getFamilyId(operation), flags: 0, payload: encodeCommand(CMD.getService) };
    return channel.socket.dump(request, { operation, target: '' }, before);
  };
  try {
    return read();
  } catch (error) {
    if (!(error instanceof KernelError) || error.errno !== ENOENT) throw error;
    channel.resetFamilyId();
    return read();
  }
}

function dumpDestinations(channel: IpvsChannel, id: ServiceId, before?: Dump): Dump {
  const operation = 'read IPVS destinations';
  const request = { type: channel.getFamilyId(operation), flags: 0, payload: encodeDestinationDump(id) };
  return channel.socket.dump(request, { operation, target: serviceKey(id) }, before);
}

async function applyChanges(
  channel: IpvsChannel,
  changes: readonly IpvsChange[],
  reader: TableReader,
): Promise<readonly (KernelError | undefined)[]> {
  const type = channel.getFamilyId('change IPVS table');
  const context = { operation: 'change IPVS table', target: '' };
  const results: (KernelError | undefined)[] = [];
  for (const chunk of encodeInChunks(changes)) {
    if (results.length > 0) await yieldToEventLoop();
    const requests = chunk.map(({ payload }) => ({ type, flags: 0, payload }));
    const acks = channel.socket.batch(requests, context);
    for (const [index, { change }] of chunk.entries()) {
      results.push(toChangeError(change, acks[index]));
      reader.invalidate('service' in change ? change.service.id : change.id);
    }
  }
  return results;
}

interface EncodedChange {
  readonly change: IpvsChange;
  readonly payload: Uint8Array;
}

/**
 * Encodes IPVS changes as netlink requests, in chunks of limited size. Encoding is lazy, so that the first chunk can be
 * sent before the rest is encoded.
 */
function* encodeInChunks(changes: readonly IpvsChange[]): Generator<readonly EncodedChange[]> {
  let chunk: EncodedChange[] = [];
  let bytes = 0;
  for (const change of changes) {
    const payload = encodeChange(change);
    if (bytes + NLMSG_HEADER + payload.length > CHUNK_BYTES) {
      yield chunk;
      chunk = [];
      bytes = 0;
    }
    chunk.push({ change, payload });
    bytes += NLMSG_HEADER + payload.length;
  }
  if (chunk.length > 0) yield chunk;
}

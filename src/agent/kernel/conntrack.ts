/** Reads and changes the kernel's connection tracking table. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ConnectionId } from '../../model/ipvs-connection.ts';
import {
  decodeTrackedConnection,
  encodeCreation,
  encodeDeletion,
  LIST_REQUEST,
  type Mapping,
  type TrackedConnection,
} from '../wire/ctnetlink.ts';
import { KernelError } from './kernel-error.ts';
import { EEXIST, ENOENT, NETLINK_NETFILTER } from './linux-abi.ts';
import { type NetlinkRequest, NetlinkSocket } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

/** The methods throw KernelError. */
export interface Conntrack {
  /** Lists the selected TCP and UDP entries. */
  list(select: (entry: TrackedConnection) => boolean): Promise<TrackedConnection[]>;
  /** @returns the mappings that the kernel has refused, because another entry has the same addresses and ports */
  add(mappings: readonly Mapping[]): Promise<Mapping[]>;
  remove(connections: readonly ConnectionId[]): Promise<void>;
}

const BATCH_SIZE = 500;
const TARGET = 'the conntrack table';

export function openConntrack(rawio: Rawio): Conntrack {
  return {
    async list(select) {
      const found: TrackedConnection[] = [];
      const socket = new NetlinkSocket(rawio, NETLINK_NETFILTER);
      try {
        for (const page of socket.dumpInPages(LIST_REQUEST, { operation: 'list', target: TARGET })) {
          for (const { payload } of page) {
            const entry = decodeTrackedConnection(payload);
            if (entry !== undefined && select(entry)) found.push(entry);
          }
          await nextTurn();
        }
      } finally {
        socket.close();
      }
      return found;
    },
    add: (mappings) => change(rawio, mappings, encodeCreation, EEXIST),
    remove: async (connections) => void (await change(rawio, connections, encodeDeletion, ENOENT)),
  };
}

/** Returns the items for which the kernel has answered with `expectedErrno`. */
async function change<Item>(
  rawio: Rawio,
  items: readonly Item[],
  encode: (item: Item) => NetlinkRequest,
  expectedErrno: number,
): Promise<Item[]> {
  const context = { operation: 'change', target: TARGET };
  const refused: Item[] = [];
  const socket = new NetlinkSocket(rawio, NETLINK_NETFILTER);
  try {
    for (let sent = 0; sent < items.length; sent += BATCH_SIZE) {
      const batch = items.slice(sent, sent + BATCH_SIZE);
      const results = socket.batch(batch.map(encode), context);
      const failure = results.find(({ errno }) => errno !== 0 && errno !== expectedErrno);
      if (failure !== undefined) throw new KernelError({ ...context, errno: failure.errno, detail: failure.text });
      refused.push(...batch.filter((_item, index) => results[index]?.errno !== 0));
      await nextTurn();
    }
  } finally {
    socket.close();
  }
  return refused;
}

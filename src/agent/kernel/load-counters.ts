/** Reads the kernel's counters of CPU time, dropped packets and table sizes. */
import { readFileSync } from 'node:fs';
import {
  type CoreTime,
  parseBacklogDrops,
  parseConntrackDrops,
  parseCoreTimes,
  parseInterfaceDrops,
} from '../wire/proc-counters.ts';
import { decodeQueueDrops, encodeQdiscDump, RTM_GETQDISC } from '../wire/rtnetlink-qdisc.ts';
import { NETLINK_ROUTE } from './linux-abi.ts';
import { decodeDump, NetlinkSocket } from './netlink-socket.ts';
import type { Rawio } from './rawio.ts';

interface DropTotal {
  readonly cause: 'receive' | 'send' | 'queue' | 'backlog' | 'conntrack';
  readonly interface?: string;
  readonly total: number;
}

export interface LoadCounters {
  readonly cores: readonly CoreTime[];
  readonly drops: readonly DropTotal[];
  readonly connectionBuckets: number | null;
  readonly conntrack: { readonly entries: number; readonly limit: number } | null;
}

/** Never throws. What cannot be read is left out, or is null. */
export type ReadLoadCounters = (interfaces: readonly string[]) => LoadCounters;

export function createLoadReader(rawio: Rawio): ReadLoadCounters {
  let socket: NetlinkSocket | undefined;
  const readQueueDrops = (): ReadonlyMap<number, number> => {
    try {
      socket ??= new NetlinkSocket(rawio, NETLINK_ROUTE);
      const request = { type: RTM_GETQDISC, flags: 0, payload: encodeQdiscDump() };
      const replies = decodeDump(socket.dump(request, { operation: 'list queueing disciplines', target: '' }));
      return new Map(replies.map(({ payload }) => decodeQueueDrops(payload)).filter((own) => own !== undefined));
    } catch {
      return new Map();
    }
  };
  return (interfaces) => {
    const [links, queues] = [parseInterfaceDrops(readText('/proc/net/dev')), readQueueDrops()];
    const drops = [
      ...interfaces.flatMap((name) => [
        { cause: 'receive', interface: name, total: links.get(name)?.receive },
        { cause: 'send', interface: name, total: links.get(name)?.send },
        { cause: 'queue', interface: name, total: queues.get(rawio.ifIndex(name)) },
      ]),
      { cause: 'backlog', total: parseBacklogDrops(readText('/proc/net/softnet_stat')) },
      { cause: 'conntrack', total: parseConntrackDrops(readText('/proc/net/stat/nf_conntrack')) },
    ];
    const bits = readNumber('/sys/module/ip_vs/parameters/conn_tab_bits');
    const entries = readNumber('/proc/sys/net/netfilter/nf_conntrack_count');
    const limit = readNumber('/proc/sys/net/netfilter/nf_conntrack_max');
    return {
      cores: parseCoreTimes(readText('/proc/stat')),
      drops: drops.filter((own): own is DropTotal => own.total !== undefined),
      connectionBuckets: bits === null ? null : 2 ** bits,
      conntrack: entries === null || limit === null ? null : { entries, limit },
    };
  };
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function readNumber(path: string): number | null {
  const value = Number.parseInt(readText(path), 10);
  return Number.isNaN(value) ? null : value;
}

/** The limits by which lvsctl judges a director's load, and how long the agents remember it. Does no I/O. */
import type { DirectorLoad, DropCounter } from './load-state.ts';

export const HISTORY_MS = 3_600_000;
export const SAMPLE_INTERVAL_MS = 5_000;

/** The connection table has no limit, but the entries of one bucket are searched one by one. */
export const FULL_ENTRIES_PER_BUCKET = 8;
export const NEARLY_FULL = 0.8;

/** Returns how full each table is, where 1 means full, or null if that is unknown. */
export function getTableFill({
  connections,
  conntrack,
}: DirectorLoad): Record<'connections' | 'conntrack', number | null> {
  return {
    connections: connections.buckets ? connections.entries / (connections.buckets * FULL_ENTRIES_PER_BUCKET) : null,
    conntrack: conntrack?.limit ? conntrack.entries / conntrack.limit : null,
  };
}

/** Returns the dropped packets per second, or null if no counter can be read. */
export function sumDrops({ drops }: DirectorLoad): number | null {
  return drops.length === 0 ? null : drops.reduce((sum, { perSecond }) => sum + perSecond, 0);
}

/** An interface also counts the frames of protocols that the host does not use, such as LLDP and STP. */
const MIN_ALARMING_DROPS_PER_SECOND = 5;

export function isDropping({ perSecond }: DropCounter): boolean {
  return perSecond >= MIN_ALARMING_DROPS_PER_SECOND;
}

/** `where` continues "drops packets". */
export function explainDrops({ cause, interface: name }: DropCounter): Record<'where' | 'fix', string> {
  const raise = (key: string): string => `Raise ${key} in the \`sysctl\` map of the topology, and run lvsctl apply.`;
  switch (cause) {
    case 'receive':
      return {
        where: `that arrive on ${name}`,
        fix: `ethtool -S ${name} shows why; the link may be faulty, or the receive ring too small.`,
      };
    case 'send':
      return { where: `that it cannot send on ${name}`, fix: `ip -s -s link show ${name} shows why.` };
    case 'queue':
      return {
        where: `in the send queue of ${name}`,
        fix: `The link may be full or limited; tc -s qdisc show dev ${name} shows the queue.`,
      };
    case 'backlog':
      return {
        where: 'because a CPU core cannot keep up with them',
        fix: 'Give the director more CPU, or spread the interrupts of its interfaces over more cores.',
      };
    case 'conntrack':
      return { where: 'because its conntrack table is full', fix: raise('net.netfilter.nf_conntrack_max') };
    default:
      return { where: `(${cause})`, fix: 'Upgrade lvsctl to see the cause.' };
  }
}

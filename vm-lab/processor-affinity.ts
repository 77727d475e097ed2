/**
 * Binds each lab machine to one processor. User-Mode Linux switches between its kernel and a traced process at every
 * system call, and that is almost twice as fast if no other processor has to be woken up.
 */
import { readFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { MACHINES, type Machine } from './hosts-and-addresses.ts';

/** Neighbours in MACHINES get different processors. The lab's name spreads several labs over a large host. */
export async function chooseProcessor(lab: string, machine: Machine): Promise<number> {
  const status = await readFile('/proc/self/status', 'utf8');
  const allowed = parseProcessorList(/^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1] ?? '0');
  return allowed[(crc32(lab) + [...MACHINES, 'lb3'].indexOf(machine)) % allowed.length] ?? 0;
}

/** Parses a list such as `0-2,7` (cpuset(7)). */
function parseProcessorList(list: string): number[] {
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, index) => first + index);
  });
}

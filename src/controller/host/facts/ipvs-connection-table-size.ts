/** Parses the size of the IPVS connection table from the module parameter, which is read by file-contents.ts. */
import type { FileContents } from './file-contents.ts';

export interface ConnectionTableFacts {
  /** log2 of the number of buckets, or null if ip_vs is not loaded or does not expose the parameter. */
  readonly bits: number | null;
  /** Whether ip_vs is built into the kernel, in which case modprobe.d(5) has no effect. */
  readonly builtIn: boolean;
}

const BITS_PATH = '/sys/module/ip_vs/parameters/conn_tab_bits';
/** This exists only if ip_vs is a loaded module, not built in (Documentation/ABI/stable/sysfs-module). */
const INITSTATE_PATH = '/sys/module/ip_vs/initstate';

export const CONNECTION_TABLE_PATHS: readonly string[] = [BITS_PATH, INITSTATE_PATH];

export function parseConnectionTable(texts: FileContents): ConnectionTableFacts {
  const bits = /^(\d{1,2})\s*$/.exec(texts[BITS_PATH] ?? '')?.[1];
  return {
    bits: bits === undefined ? null : Number(bits),
    builtIn: bits !== undefined && texts[INITSTATE_PATH] === undefined,
  };
}

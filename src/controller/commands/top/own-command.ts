/** How `lvsctl top` starts another lvsctl command for the same cluster. */
import { formatInventoryArguments } from '../../load/inventory-options.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { getTopologyPath } from '../../load/load-topology.ts';

export interface OwnCommand {
  /** The arguments of Node, up to the name of the command. */
  readonly args: readonly string[];
  readonly input: string;
}

/** @param password - the answer to -K. It goes through a pipe, because other users can read the arguments of a process. */
export function describeOwnCommand(options: ClusterOptions, password: string | null): OwnCommand {
  const globals = [...formatInventoryArguments(options), ...(password === null ? [] : ['-K'])];
  return {
    args: [process.argv[1] ?? '', '--no-color', '-t', getTopologyPath(options), ...globals],
    input: password === null ? '' : `${password}\n`,
  };
}

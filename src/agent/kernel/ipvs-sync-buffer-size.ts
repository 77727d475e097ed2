/**
 * Gives the connection sync daemon a large receive buffer. When the daemon starts, it reads net.ipv4.vs.sync_sock_size
 * and limits that size to net.core.rmem_max (ip_vs_sync.c, set_sock_size). rmem_max applies to every program, so it is
 * raised only while the daemon starts.
 */
import type { Sysctls } from './sysctls.ts';

const SYNC_SOCK_SIZE = 'net.ipv4.vs.sync_sock_size';
const RMEM_MAX = 'net.core.rmem_max';

/**
 * Calls `start` while net.core.rmem_max is temporarily raised.
 * @param start - starts the sync daemon. It must be synchronous, so that the limit is raised as briefly as possible.
 */
export function withRaisedBufferLimit(sysctls: Sysctls, start: () => void): void {
  const [requestedSize, limit] = [sysctls.read(SYNC_SOCK_SIZE), sysctls.read(RMEM_MAX)];
  const isRaised =
    requestedSize !== undefined &&
    limit !== undefined &&
    Number(requestedSize) > Number(limit) &&
    sysctls.write(RMEM_MAX, requestedSize) === undefined;
  try {
    start();
  } finally {
    if (isRaised) sysctls.write(RMEM_MAX, limit);
  }
}

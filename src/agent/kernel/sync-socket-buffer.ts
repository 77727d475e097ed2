/**
 * Room for messages of connection sync that wait for the kernel's daemon. It takes net.ipv4.vs.sync_sock_size when it starts, cut
 * at net.core.rmem_max, which is every program's limit (ip_vs_sync.c, set_sock_size): it is raised for this one moment.
 */
import type { Sysctls } from './sysctls.ts';

const SYNC_SOCK_SIZE = 'net.ipv4.vs.sync_sock_size';
const RMEM_MAX = 'net.core.rmem_max';

/** @param start - begins and ends within the call, so that nobody else sees the limit raised */
export function withRaisedBufferLimit(sysctls: Sysctls, start: () => void): void {
  const [wanted, limit] = [sysctls.read(SYNC_SOCK_SIZE), sysctls.read(RMEM_MAX)];
  const isRaised =
    wanted !== undefined &&
    limit !== undefined &&
    Number(wanted) > Number(limit) &&
    sysctls.write(RMEM_MAX, wanted) === undefined;
  try {
    start();
  } finally {
    if (isRaised) sysctls.write(RMEM_MAX, limit);
  }
}

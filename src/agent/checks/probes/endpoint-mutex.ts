/**
 * One conversation at a time between the same two ends: from a port of the check's own, two sockets would be told apart by nothing,
 * and the answer to one would come to the other.
 */

/** By the two ends: until the last that was begun is over. */
const queues = new Map<string, Promise<unknown>>();

/** Never rejects unless `talk` does. */
export async function withEndpointLock<Result>(endpoints: string, run: () => Promise<Result>): Promise<Result> {
  const previous = queues.get(endpoints);
  const result = previous === undefined ? run() : previous.then(run);
  const finished = result.catch(() => undefined);
  queues.set(endpoints, finished);
  try {
    return await result;
  } finally {
    if (queues.get(endpoints) === finished) queues.delete(endpoints);
  }
}

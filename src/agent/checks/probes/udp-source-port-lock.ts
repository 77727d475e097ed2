/**
 * Runs UDP probes between the same two endpoints one at a time. With a fixed source port, the kernel could not
 * distinguish the sockets of two such probes, so one probe could receive the response to the other.
 */

/**
 * The most recently queued UDP probe for each pair of source and target. The next probe for that pair waits for this
 * promise.
 */
const queues = new Map<string, Promise<unknown>>();

/**
 * Runs `run` after the earlier tasks for the same endpoints have finished. The promise rejects only if `run` rejects.
 */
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

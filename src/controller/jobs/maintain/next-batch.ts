/** Waits until the next batch of a maintenance can be taken out of service. */
import { pollUntil } from '../../reach/poll-clock.ts';
import { chooseNextBatch, type MaintainedHost, type NextBatch, sortForMaintenance } from './batches.ts';
import { fetchAllStates } from './director-connections.ts';
import { toDirectorWait } from './host-life-cycle.ts';
import type { MaintenanceOptions } from './maintenance-options.ts';

/** The previous batch needs this time to pass its checks and get its weights back. */
const QUORUM_TIMEOUT_MS = 30_000;
const POLL_MS = 1_000;

export function waitForNextBatch(
  run: MaintenanceOptions,
  waiting: readonly MaintainedHost[],
  size: number,
  stopping: () => boolean,
): Promise<NextBatch> {
  return pollUntil({
    time: run.time,
    intervalMs: POLL_MS,
    timeoutMs: QUORUM_TIMEOUT_MS,
    read: async () => {
      const states = await fetchAllStates(toDirectorWait(run));
      return chooseNextBatch(run.config, states, sortForMaintenance(waiting, states), size);
    },
    isDone: (next) => next.hosts.length > 0 || stopping(),
    onWait: (next) => run.reporter.doing(waiting[0]?.name ?? '', `waiting: ${next.objections.join('; ')}`),
  });
}

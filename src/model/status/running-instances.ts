/** The VRRP parameters in `GET /v1/state`. lvsctl reads them separately if it does not understand the whole state. */
import { z } from 'zod';
import { instanceState } from './vrrp-instance-state.ts';

/** The fields of a VRRP instance that show whether a change is incompatible, and which director is MASTER. */
const runningInstance = instanceState.pick({
  name: true,
  state: true,
  vips: true,
  vrid: true,
  version: true,
  advertIntervalMs: true,
  speech: true,
});

export const stateWithInstances = z.object({ vrrp: z.object({ instances: z.array(runningInstance) }) });

export type RunningInstance = z.infer<typeof runningInstance>;

/** The schema of the response to `POST /v1/probe`: the result of one probe through IPVS per realserver and listener. */
import { z } from 'zod';

const pathProbeResult = z.object({
  service: z.string(),
  realserver: z.string(),
  /** The address of the realserver. */
  rip: z.string(),
  protocol: z.string(),
  vip: z.string(),
  /** The port on the VIP. 0 if the service accepts every port and no check names one. */
  port: z.number().int(),
  /** The port at which the request arrives on the realserver. It differs from `port` only with NAT. */
  realserverPort: z.number().int(),
  /**
   * `timeout`: no answer arrived. `failed`: an error or a wrong answer arrived. `unhealthy`: the realserver also fails
   * its ordinary health check. `skipped`: the probe could not be sent, or its result proves nothing. Readers treat a
   * value that they do not know as `skipped`.
   */
  outcome: z.enum(['passed', 'timeout', 'failed', 'unhealthy', 'skipped']).catch('skipped'),
  /** The reason for any outcome other than `passed`. */
  detail: z.string().nullable(),
});

export const pathProbeReport = z.object({ probes: z.array(pathProbeResult) });

export type PathProbeResult = z.infer<typeof pathProbeResult>;

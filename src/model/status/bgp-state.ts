/** What an agent reports about its announced VIPs and BGP sessions. */

import { z } from 'zod';
import { ANNOUNCEMENT_STATES } from './announcement-states.ts';
import { openEnum } from './open-enum.ts';
import { trackerState } from './vrrp-instance-state.ts';

const announcementState = z.object({
  name: z.string(),
  vips: z.array(z.string()),
  /**
   * `announced`: the agent renews the lease. `waiting`: it will announce when `reason` has passed. `withdrawn`: it has
   * removed the routes because of `reason`. `failed`: it cannot change the addresses.
   */
  state: openEnum(ANNOUNCEMENT_STATES),
  reason: z.string().nullable(),
  since: z.number(),
  /** A hash of the order and the weights in the mh tables. It is equal on directors that choose the same realservers. */
  tableDigest: z.string(),
  /** Absent before release 0.16.0, like `isStandby`. */
  minDirectors: z.number().int().optional(),
  isStandby: z.boolean().optional(),
  /** The tracked scripts and processes. Absent if there are none. */
  trackers: z.array(trackerState).optional(),
});

const sessionState = z.object({
  peer: z.string(),
  address: z.string(),
  isEstablished: z.boolean(),
  /** The state and the last error in BIRD's words, such as `Active Socket: Connection refused`. */
  detail: z.string(),
  bfd: openEnum(['up', 'down', 'off']),
  /** The VIPs whose lease BIRD exports on this session. A last-resort route does not count. */
  exported: z.array(z.string()),
});

const withdrawalState = z.object({
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  /** Why the withdrawal is not on disk, so that it would not survive a restart. */
  writeError: z.string().nullable(),
});

export const bgpState = z.object({
  /** Absent before release 0.16.0. */
  daemon: openEnum(['bird', 'external']).optional(),
  /** Present while an operator or `lvsctl maintain` has withdrawn the director. */
  withdrawal: withdrawalState.optional(),
  announcements: z.array(announcementState),
  /** null with an external routing daemon, and while the agent cannot read BIRD. */
  sessions: z.array(sessionState).nullable(),
  /** Why the agent cannot read BIRD. */
  problem: z.string().nullable(),
});

export type BgpState = z.infer<typeof bgpState>;
export type AnnouncementState = z.infer<typeof announcementState>;
export type SessionState = z.infer<typeof sessionState>;
export type WithdrawalState = z.infer<typeof withdrawalState>;

/**
 * The schema of an alert. It is used for webhook bodies, for mail, and for the files in which the agent queues alerts.
 * Fields may be added, but a change in meaning requires a new `schema` number.
 */
import { z } from 'zod';

export const alert = z.object({
  schema: z.literal(1),
  /** The unique ID of the alert. It stays the same when delivery is retried, so that receivers can drop duplicates. */
  id: z.string(),
  /** The time of the state change, in milliseconds since the Unix epoch. */
  at: z.number(),
  cluster: z.string(),
  director: z.string(),
  /**
   * The kind of object that changed: a VRRP instance, a sync group, a realserver in a service, a whole service, the
   * MASTER commands of an instance or sync group, a tracker with `on_fail: hand_over` or of an announcement, the
   * standbys of a service, or a second writer. An alert of the kind `test` comes from `lvsctl alert test` and reports no change.
   */
  kind: z.enum(['instance', 'group', 'realserver', 'service', 'command', 'tracker', 'standby', 'writer', 'test']),
  name: z.string(),
  /** The service, if the alert is about a realserver. */
  service: z.string().nullable(),
  /** The previous state, or null if it is unknown or the object is new. */
  from: z.string().nullable(),
  /**
   * The new state: MASTER, BACKUP, FAULT or STOP for an instance or sync group, `up` or `down` for a realserver, a
   * service or a tracker, `failed` or `ok` for a command or a writer, and `serving` or `waiting` for standbys.
   */
  to: z.string(),
  /** The cause of the state change, in one sentence. */
  cause: z.string(),
  /**
   * Whether the alert is late. This happens if the agent process that sends alerts (the supervisor) was not running, or
   * not connected to the VRRP process, when the state changed.
   */
  late: z.boolean(),
  /** A one-sentence summary of the alert. */
  message: z.string(),
});

export type Alert = z.infer<typeof alert>;

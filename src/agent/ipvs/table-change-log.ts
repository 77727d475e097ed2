/** Logs the agent's changes of the IPVS table, and raises an alarm while another program keeps changing the table. */

import { hostFinding } from '../../model/finding.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import { destinationKey, type IpvsChange, serviceKey } from '../../model/table/ipvs.ts';
import type { Journal } from '../runtime/journal.ts';

/** The maximum number of changes listed in a log line. Further changes are only counted. */
export const MAX_LOGGED_CHANGES = 5;

/** The alarm starts at the second repair within this time, and ends this long after the last repair. */
const ALARM_WINDOW_MS = 600_000;
const ALARM_SUBJECT = 'external IPVS changes';
const ALARM = hostFinding(
  'agent.table_changed',
  'another program keeps changing the IPVS table, which can reset connections',
  'stop that program (for example kube-proxy, keepalived or a cron job)',
);

export class TableChangeLog {
  readonly #journal: Journal;
  readonly #wall: () => number;
  /** When the table was last repaired, in epoch ms. */
  #repairedAt = Number.NEGATIVE_INFINITY;

  constructor(journal: Journal, wall: () => number) {
    this.#journal = journal;
    this.#wall = wall;
  }

  /** @param reason - what triggered the reconciliation; null for a periodic run */
  logOwnChanges(changes: readonly IpvsChange[], reason: string | null): void {
    const isOnlyRemovals = changes.every(({ op }) => op === 'delete-service' || op === 'delete-destination');
    if (reason === null && isOnlyRemovals) this.#log('ipvs.drained_removed', changes, 'drain finished or timed out');
    else this.#log('ipvs.table_updated', changes, reason ?? 'a timer expired, such as that of a drain or slow start');
  }

  logRepairs(repairs: readonly IpvsChange[]): void {
    if (repairs.length === 0) return;
    // Do not change this text: `lvsctl doctor` from release 0.1.0 recognises this event by its text and not by its code.
    this.#log('ipvs.external_change', repairs, 'something else has changed the table');
    if (this.#isRepairRecent()) this.#journal.setAlarm(ALARM_SUBJECT, ALARM);
    this.#repairedAt = this.#wall();
  }

  /** Warns about destinations that still have connection entries with their previous forwarding method. */
  logUnexpired(destinations: readonly string[]): void {
    if (destinations.length === 0) return;
    this.#journal.log(
      'warning',
      'ipvs.expire_failed',
      `the kernel did not expire all connections of the old mode for ${destinations.slice(0, MAX_LOGGED_CHANGES).join(', ')}; if a realserver gets no packets, run ip route flush cache`,
    );
  }

  expireAlarm(): void {
    if (!this.#isRepairRecent()) this.#journal.setAlarm(ALARM_SUBJECT, null);
  }

  #isRepairRecent(): boolean {
    return Math.abs(this.#wall() - this.#repairedAt) < ALARM_WINDOW_MS;
  }

  #log(code: EventCode, changes: readonly IpvsChange[], cause: string): void {
    if (changes.length === 0) return;
    const named = changes.slice(0, MAX_LOGGED_CHANGES).map(describeChange).join('; ');
    const more = changes.length > MAX_LOGGED_CHANGES ? `; and ${changes.length - MAX_LOGGED_CHANGES} more` : '';
    this.#journal.log('info', code, `IPVS: ${named}${more} (${cause})`, { changes: changes.length });
  }
}

function describeChange(change: IpvsChange): string {
  switch (change.op) {
    case 'new-service':
    case 'set-service':
      return `${change.op} ${serviceKey(change.service.id)} ${change.service.scheduler}`;
    case 'delete-service':
      return `${change.op} ${serviceKey(change.id)}`;
    case 'new-destination':
    case 'set-destination':
      return `${change.op} ${destinationKey(change.destination)} weight ${change.destination.weight} of ${serviceKey(change.id)}`;
    case 'delete-destination':
      return `${change.op} ${destinationKey(change.destination)} of ${serviceKey(change.id)}`;
  }
}

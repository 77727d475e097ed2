/** Logs an event when an unknown VRRP router starts or stops advertising one of this director's VRIDs. */

import { formatVridConflictAlarm } from '../../model/status/vrrp-conflicts.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';

export class UnknownRouterEvents {
  readonly #journal: Journal;
  /** The message to log when each router disappears, keyed by instance and source address. */
  #goneMessages = new Map<string, string>();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  /**
   * Logs the unknown routers that have appeared or disappeared since the previous report.
   * @param instances - the latest report of the VRRP process
   */
  onReport(instances: readonly InstanceReport[]): void {
    const current = new Map<string, string>();
    for (const instance of instances)
      for (const router of instance.strangers ?? []) {
        const { name, vrid } = instance;
        const key = `${name} ${router.source}`;
        if (!this.#goneMessages.has(key)) {
          const fields = { instance: name, source: router.source };
          this.#journal.log(
            'warning',
            'vrrp.unknown_router_detected',
            formatVridConflictAlarm(instance, router),
            fields,
          );
        }
        current.set(key, `${router.source} has stopped advertising VRID ${vrid} (instance ${name})`);
      }
    for (const [key, text] of this.#goneMessages)
      if (!current.has(key)) this.#journal.log('info', 'vrrp.unknown_router_gone', text);
    this.#goneMessages = current;
  }
}

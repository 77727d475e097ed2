/** The event stream's word of strangers that speak for a VRID of ours: when one is heard first, and when it has fallen silent. */
import { formatVridConflictAlarm } from '../../model/status/vrrp-conflicts.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';

export class UnknownRouterEvents {
  readonly #journal: Journal;
  /** By instance and source: what is said when it has gone. */
  #goneMessages = new Map<string, string>();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  /** @param instances as the VRRP process reports them */
  onReport(instances: readonly InstanceReport[]): void {
    const current = new Map<string, string>();
    for (const instance of instances)
      for (const router of instance.strangers ?? []) {
        const { name, vrid } = instance;
        const key = `${name} ${router.source}`;
        if (!this.#goneMessages.has(key)) {
          const fields = { instance: name, source: router.source };
          this.#journal.log('warning', 'vrrp', formatVridConflictAlarm(instance, router), fields);
        }
        current.set(key, `${router.source} advertises VRID ${vrid} of ${name} no longer`);
      }
    for (const [key, text] of this.#goneMessages) if (!current.has(key)) this.#journal.log('info', 'vrrp', text);
    this.#goneMessages = current;
  }
}

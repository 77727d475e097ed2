/** Turns the kernel's counters into the director's load, and raises an alarm while the director drops packets. */

import { hostFinding } from '../../model/finding.ts';
import { explainDrops, isDropping } from '../../model/status/director-load.ts';
import type { DirectorLoad, DropCounter } from '../../model/status/load-state.ts';
import type { LoadCounters, ReadLoadCounters } from '../kernel/load-counters.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { CoreTime } from '../wire/proc-counters.ts';

/** Drops come in bursts, which should be one incident. */
const QUIET_MS = 20_000;

export interface LoadMonitorOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly readLoadCounters: ReadLoadCounters;
}

export class LoadMonitor {
  readonly #options: LoadMonitorOptions;
  #last: { readonly atMs: number; readonly counters: LoadCounters } | undefined;
  /** The time of the latest drops of each alarm, by its text. */
  readonly #droppedMs = new Map<string, number>();
  /** Absent until there are two readings. */
  load: DirectorLoad | undefined;

  constructor(options: LoadMonitorOptions) {
    this.#options = options;
  }

  /** @param entries - the number of entries in the IPVS connection table */
  read(interfaces: readonly string[], entries: number): void {
    const [before, atMs] = [this.#last, this.#options.clock.now()];
    const counters = this.#options.readLoadCounters(interfaces);
    this.#last = { atMs, counters };
    if (before === undefined) return;
    const drops = counters.drops.map((own): DropCounter => {
      const old = before.counters.drops.find((other) => other.cause === own.cause && other.interface === own.interface);
      // The counters of an interface or a queue start again when it is replaced.
      const count = Math.max(0, own.total - (old ?? own).total);
      return { ...own, perSecond: Math.round((count * 10_000) / (atMs - before.atMs)) / 10 };
    });
    this.load = {
      cpu: measureCpu(before.counters.cores, counters.cores),
      drops,
      connections: { entries, buckets: counters.connectionBuckets },
      conntrack: counters.conntrack,
    };
    this.#updateAlarms(drops, atMs);
  }

  #updateAlarms(drops: readonly DropCounter[], nowMs: number): void {
    const { journal } = this.#options;
    for (const counter of drops.filter(isDropping)) {
      const { where, fix } = explainDrops(counter);
      const text = `drops packets ${where}`;
      if (!this.#droppedMs.has(text)) {
        journal.setAlarm(text, hostFinding('agent.packets_dropped', `this director ${text}`, fix));
        const fields = { cause: counter.cause, perSecond: counter.perSecond };
        const message = `this director drops ${Math.round(counter.perSecond)} packets per second ${where}`;
        journal.log('warning', 'agent.drops_started', message, fields);
      }
      this.#droppedMs.set(text, nowMs);
    }
    for (const [text, atMs] of this.#droppedMs) {
      if (nowMs - atMs < QUIET_MS) continue;
      this.#droppedMs.delete(text);
      journal.setAlarm(text, null);
      journal.log('notice', 'agent.drops_ended', `this director no longer ${text}`);
    }
  }
}

function measureCpu(before: readonly CoreTime[], now: readonly CoreTime[]): DirectorLoad['cpu'] {
  if (now.length === 0 || now.length !== before.length) return null;
  const shares = now.map(({ busy, total }, index) => {
    const share = (busy - (before[index]?.busy ?? 0)) / (total - (before[index]?.total ?? 0));
    return Math.min(1, Math.max(0, share || 0));
  });
  const round = (share: number): number => Math.round(share * 100) / 100;
  const sum = shares.reduce((all, share) => all + share, 0);
  return { cores: now.length, busy: round(sum / now.length), busiestCore: round(Math.max(...shares)) };
}

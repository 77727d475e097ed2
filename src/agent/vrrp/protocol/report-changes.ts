/** Reduces the VRRP process's reports to what has changed, and restores them in the supervisor. Does no I/O. */
import type { FullReport, InstanceCounters, InstanceReport, ReportChanges } from './supervisor-messages.ts';

/** What the supervisor knows about an instance, as JSON. */
interface Known {
  readonly details: string;
  counters: InstanceCounters;
}

/** Remembers what one connection has been told. */
export class ReportEncoder {
  #known = new Map<string, Known>();

  /** Call this for each full report that is sent. */
  reset({ instances }: FullReport): void {
    this.#known = new Map(instances.map((instance) => [instance.name, toKnown(instance)]));
  }

  /** @param report - may leave out instances, which then count as unchanged. It must not have new instances. */
  encode(report: FullReport): ReportChanges {
    const instances: InstanceReport[] = [];
    const counters: InstanceCounters[] = [];
    for (const instance of report.instances) {
      const [before, after] = [this.#known.get(instance.name), toKnown(instance)];
      if (before?.details !== after.details) {
        instances.push(instance);
        this.#known.set(instance.name, after);
      } else if (after.counters.some((value, at) => value !== before.counters[at])) {
        counters.push(after.counters);
        before.counters = after.counters;
      }
    }
    return { ...report, type: 'changes', instances, counters };
  }
}

function toKnown(instance: InstanceReport): Known {
  const { name, advertsSent, advertsReceived, lastAdvert } = instance;
  const blank = { advertsSent: 0, advertsReceived: 0, lastAdvert: lastAdvert && { ...lastAdvert, at: 0 } };
  return {
    details: JSON.stringify({ ...instance, ...blank }),
    counters: [name, advertsSent, advertsReceived, lastAdvert?.at ?? null],
  };
}

export function applyChanges(report: FullReport, { instances, counters, ...status }: ReportChanges): FullReport {
  const replaced = new Map(instances.map((instance) => [instance.name, instance]));
  const counted = new Map(counters.map((row) => [row[0], row]));
  const update = (instance: InstanceReport): InstanceReport => {
    const row = counted.get(instance.name);
    if (row === undefined) return replaced.get(instance.name) ?? instance;
    const [, advertsSent, advertsReceived, at] = row;
    const { lastAdvert } = instance;
    return {
      ...instance,
      advertsSent,
      advertsReceived,
      ...(lastAdvert && at !== null && { lastAdvert: { ...lastAdvert, at } }),
    };
  };
  return { ...status, type: 'report', instances: report.instances.map(update) };
}

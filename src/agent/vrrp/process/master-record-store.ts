/**
 * Saves what a restarted VRRP process needs to continue as MASTER and cannot read from the kernel: when an instance
 * last advertised, and the last AH sequence number. The file is in /run, because it is valid for one boot.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import * as z from 'zod/mini';
import { decimal, dictionary, type Infer, integer } from '../../../model/config/field-schemas.ts';
import { findMismatch } from '../../../model/config/schema-mismatch.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import type { InstanceChanges } from '../protocol/router-scheduler.ts';
import { addressRefreshMs } from '../protocol/timer-intervals.ts';
import { PacedTask, type TaskTiming } from './paced-task.ts';

const recordSchema = z.object({
  /** When the instance last advertised as MASTER, in CLOCK_MONOTONIC ms. null if it has left that state. */
  advertisedAtMs: z.optional(z.nullable(decimal(0, 1e13))),
  ahSequence: z.optional(integer(0, 0xffff_ffff)),
});
export type MasterRecord = Infer<typeof recordSchema>;

const MAX_CPU_SHARE = 0.02;

export class MasterRecordStore {
  readonly #records: Map<string, MasterRecord>;
  readonly #saving: PacedTask | undefined;

  /** @param file - undefined keeps the records only in memory */
  constructor(file?: { readonly path: string } & TaskTiming) {
    this.#records = new Map(file === undefined ? [] : readRecords(file.path));
    this.#saving = file && new PacedTask(file, MAX_CPU_SHARE, () => writeRecords(file.path, this.#records));
  }

  get(setup: InstanceSetup): MasterRecord {
    return this.#records.get(toRouterKey(setup)) ?? {};
  }

  saveRoles({ before, after }: InstanceChanges): void {
    const recorded = [...before.values(), ...after.values()].filter(({ setup }) => needsRecord(setup));
    if (recorded.length === 0) return;
    const routers = new Map(after.values().map((instance) => [toRouterKey(instance.setup), instance]));
    for (const { setup } of recorded) {
      const instance = routers.get(toRouterKey(setup));
      // A MASTER that stops for a restart leaves its record to the next process.
      if (instance?.state === 'INIT' && instance.holdsAddresses) continue;
      const advertisedAtMs = instance?.state === 'MASTER' ? instance.lastAdvertMs : null;
      if (advertisedAtMs !== (this.get(setup).advertisedAtMs ?? null)) this.update(setup, { advertisedAtMs });
    }
  }

  update(setup: InstanceSetup, change: MasterRecord): void {
    this.#records.set(toRouterKey(setup), { ...this.get(setup), ...change });
    this.#saving?.request();
  }

  /** Writes the changes that are not in the file yet. */
  flush(): void {
    this.#saving?.flush();
  }
}

/** The kernel shows the time of the last advertisement only if a VIP is renewed with each one. */
function needsRecord({ addresses, advertIntervalMs }: InstanceSetup): boolean {
  return addresses.length === 0 || addressRefreshMs(advertIntervalMs) > advertIntervalMs;
}

/** This runs after advertisements in a real-time process, so it does not call fsync. */
function writeRecords(path: string, records: ReadonlyMap<string, MasterRecord>): void {
  try {
    writeFileSync(`${path}.new`, JSON.stringify(Object.fromEntries(records)), { mode: 0o600 });
    renameSync(`${path}.new`, path);
  } catch {
    // Advertising matters more. Without the file, a restart causes an ordinary election.
  }
}

/** Identifies the virtual router on the network, so that a renamed instance keeps its entry. */
export function toRouterKey({ interface: interfaceName, vrid, family }: InstanceSetup): string {
  return `${interfaceName} ${vrid} ${family}`;
}

/** The records are out of date after a few seconds, so an unreadable file is not worth keeping. */
function readRecords(path: string): [string, MasterRecord][] {
  try {
    const records: Record<string, MasterRecord> = JSON.parse(readFileSync(path, 'utf8'));
    return findMismatch(dictionary(recordSchema), records) === undefined ? Object.entries(records) : [];
  } catch {
    return [];
  }
}

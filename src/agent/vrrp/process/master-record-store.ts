/**
 * Saves what a restarted VRRP process needs to continue as MASTER and cannot read from the kernel: when an instance
 * without VIPs last advertised, and the last AH sequence number. The file is in /run, because it is valid for one boot.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import * as z from 'zod/mini';
import { decimal, dictionary, type Infer, integer } from '../../../model/config/field-schemas.ts';
import { findMismatch } from '../../../model/config/schema-mismatch.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import type { Router } from '../protocol/router-state.ts';

const recordSchema = z.object({
  /** When the instance last advertised as MASTER, in CLOCK_MONOTONIC ms. null if it has left that state. */
  advertisedAtMs: z.optional(z.nullable(decimal(0, 1e13))),
  ahSequence: z.optional(integer(0, 0xffff_ffff)),
});
export type MasterRecord = Infer<typeof recordSchema>;

export class MasterRecordStore {
  readonly #path: string | undefined;
  readonly #records: Map<string, MasterRecord>;

  /** @param path - undefined keeps the records only in memory */
  constructor(path?: string) {
    this.#path = path;
    this.#records = new Map(path === undefined ? [] : readRecords(path));
  }

  get(setup: InstanceSetup): MasterRecord {
    return this.#records.get(toRouterKey(setup)) ?? {};
  }

  /** Records the role of each instance without VIPs. For the other instances, the lifetimes of the VIPs show it. */
  saveRoles(before: Router, after: Router): void {
    const setups = [before, after].flatMap(({ instances }) => Object.values(instances).map(({ setup }) => setup));
    for (const setup of setups.filter(({ addresses }) => addresses.length === 0)) {
      const instance = Object.values(after.instances).find((other) => toRouterKey(other.setup) === toRouterKey(setup));
      // A MASTER that stops for a restart leaves its record to the next process.
      if (instance?.state === 'INIT' && instance.holdsAddresses) continue;
      const advertisedAtMs = instance?.state === 'MASTER' ? instance.lastAdvertMs : null;
      if (advertisedAtMs !== (this.get(setup).advertisedAtMs ?? null)) this.update(setup, { advertisedAtMs });
    }
  }

  /** This runs for every advertisement in a real-time process, so it does not call fsync. */
  update(setup: InstanceSetup, change: MasterRecord): void {
    this.#records.set(toRouterKey(setup), { ...this.get(setup), ...change });
    if (this.#path === undefined) return;
    try {
      writeFileSync(`${this.#path}.new`, JSON.stringify(Object.fromEntries(this.#records)), { mode: 0o600 });
      renameSync(`${this.#path}.new`, this.#path);
    } catch {
      // Advertising matters more. Without the file, a restart causes an ordinary election.
    }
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

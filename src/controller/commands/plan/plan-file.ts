/** Reads and writes saved plans: `plan -o FILE` writes one, and `apply FILE` applies it. */

import { randomBytes, scryptSync } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { HostPlan } from '../../judge/plan/plan.ts';
import {
  describePlanDrift,
  isSavedPlan,
  parseSavedPlan,
  type SavedPlan,
  toSavedHosts,
} from '../../judge/plan/saved-plan.ts';
import { listInventorySources, toAbsoluteSource } from '../../load/inventory-options.ts';
import { type LoadedCluster, sha256Hex } from '../../load/load-cluster.ts';
import { getTopologyPath } from '../../load/load-topology.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { describeFileError, readTextFile } from '../../read-text-file.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import type { SelectionOptions } from '../context/shared-options.ts';

export interface PlanToSave {
  readonly cluster: LoadedCluster;
  readonly plans: readonly HostPlan[];
  readonly configHash: string;
  readonly nowSeconds: number;
}

/**
 * Writes the plan to a file, so that `lvsctl apply FILE` can apply it later.
 * @throws Failure (bad input) if the file cannot be written
 */
export async function savePlan(file: string, planned: PlanToSave, options: SelectionOptions): Promise<void> {
  const { config } = planned.cluster;
  const inventory = listInventorySources(options, config).map(toAbsoluteSource);
  const salt = randomBytes(16).toString('hex');
  const plan: SavedPlan = {
    lvsctl: 'plan',
    schema: 1,
    madeAt: new Date().toISOString(),
    madeBy: getOperatorId(),
    cluster: config.cluster,
    topology: resolve(getTopologyPath(options)),
    inventory: inventory.length > 1 ? inventory : (inventory[0] ?? null),
    limit: options.limit === undefined ? null : planned.plans.map(({ host }) => host).join(),
    service: options.service ?? null,
    nowSeconds: planned.nowSeconds,
    seal: { salt, hash: hashWithSalt(planned.configHash, salt) },
    hosts: toSavedHosts(planned.plans, sha256Hex),
  };
  const temporaryFile = `${file}.${process.pid}.new`;
  try {
    await writeFile(temporaryFile, `${JSON.stringify(plan, null, 2)}\n`, { mode: 0o600, flush: true });
    await rename(temporaryFile, file);
  } catch (error) {
    await rm(temporaryFile, { force: true }).catch(() => undefined);
    throw new Failure(
      EXIT.badInput,
      `cannot write the plan to ${file}: ${describeFileError(error as NodeJS.ErrnoException)}`,
      [],
      {
        cause: error,
      },
    );
  }
}

/**
 * Reads a plan that `lvsctl plan -o` saved. Returns null if the file cannot be read or is not a saved plan.
 * @throws Failure (bad input) if the plan is corrupt or not valid for this version of lvsctl
 */
export async function readSavedPlan(file: string | undefined): Promise<SavedPlan | null> {
  const text = file === undefined ? '' : readPlanText(file);
  if (!isSavedPlan(text)) return null;
  const plan = parseSavedPlan(text);
  if (!('problem' in plan)) return plan;
  throw new Failure(EXIT.badInput, `${file} is not a valid plan for this version of lvsctl: ${plan.problem}`, [
    'create it again with lvsctl plan -o FILE',
  ]);
}

/** Returns no text for an unreadable file. The file may be a topology, whose reader then reports the cause. */
function readPlanText(file: string): string {
  try {
    return readTextFile(file, 'plain');
  } catch {
    return '';
  }
}

/**
 * Verifies that a saved plan is identical to the plan computed now.
 * @throws Failure (bad input) that lists the differences
 * @throws Failure (access denied) if a host now rejects the login; this error is separate because a new plan would not
 * fix it
 */
export function requireCurrentPlan(saved: SavedPlan, plans: readonly HostPlan[], configHash: string): void {
  for (const { failure } of plans)
    if (failure?.kind === 'refused') throw new Failure(EXIT.accessDenied, failure.message, failure.hints);
  const { topology, madeAt, seal, hosts } = saved;
  rejectChanges(
    [
      ...(hashWithSalt(configHash, seal.salt) === seal.hash ? [] : [`${topology} or one of its secrets has changed`]),
      ...describePlanDrift(hosts, toSavedHosts(plans, sha256Hex)),
    ],
    `it was saved (${madeAt.slice(0, 16)}Z)`,
  );
}

/** The plan may change between the operator's confirmation and the lock. Only the hosts in `now` count. */
export function requireUnchangedPlan(shown: readonly HostPlan[], now: readonly HostPlan[]): void {
  const before = shown.filter(({ host }) => now.some((hostPlan) => hostPlan.host === host));
  rejectChanges(describePlanDrift(toSavedHosts(before, sha256Hex), toSavedHosts(now, sha256Hex)), 'it was shown');
}

function hashWithSalt(configHash: string, salt: string): string {
  return scryptSync(configHash, salt, 32).toString('hex');
}

function rejectChanges(changes: readonly string[], since: string): void {
  if (changes.length === 0) return;
  throw new Failure(
    EXIT.badInput,
    `nothing was applied: the plan is out of date. Changes since ${since}:\n  ${changes.join('\n  ')}`,
    ['create and review a new plan'],
  );
}

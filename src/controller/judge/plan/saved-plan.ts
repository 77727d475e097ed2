/**
 * The format of a saved plan file. The file contains the changes for each host, and hashes that show whether the plan
 * is out of date. It contains no secrets and no copy of the topology. `lvsctl apply` computes the plan again, and
 * continues only if the result equals the saved plan. Does no I/O.
 */
import { z } from 'zod';
import type { Digest } from '../../host/desired/managed-file.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import type { HostPlan } from './plan.ts';

const savedPlan = z.strictObject({
  lvsctl: z.literal('plan'),
  schema: z.literal(1),
  /** When the plan was made, in ISO 8601 format. */
  madeAt: z.string(),
  madeBy: z.string(),
  cluster: z.string(),
  /** The absolute path of the topology file. The paths in `inventory` are absolute too. */
  topology: z.string(),
  inventory: z.union([z.string(), z.array(z.string())]).nullable(),
  limit: z.string().nullable(),
  service: z.string().nullable(),
  /** In Unix seconds. It becomes the generation if a director is unreachable, so the apply must reuse it. */
  nowSeconds: z.int(),
  /** A salted, deliberately slow hash of the configuration including its secrets. */
  seal: z.strictObject({ salt: z.string().regex(/^[0-9a-f]{32}$/), hash: z.string().regex(/^[0-9a-f]{64}$/) }),
  hosts: z.array(
    z.strictObject({
      host: z.string(),
      changes: z.array(z.strictObject({ sign: z.enum(['+', '~', '-', '!']), what: z.string(), why: z.string() })),
      /** A hash of all planned commands for this host, computed without their secrets. */
      commands: z.string(),
    }),
  ),
});

export type SavedPlan = z.infer<typeof savedPlan>;

/** A topology never has the key `lvsctl`. */
export function isSavedPlan(text: string): boolean {
  return /^\s*\{/.test(text) && /"lvsctl"\s*:\s*"plan"/.test(text);
}

/** Parses a saved plan. Returns the plan, or a description of what is wrong with the text. */
export function parseSavedPlan(text: string): SavedPlan | { readonly problem: string } {
  try {
    const parsed = savedPlan.safeParse(JSON.parse(text));
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    return { problem: `${issue?.path.join('.') || 'top level'}: ${issue?.message}` };
  } catch {
    return { problem: 'not valid JSON; the file may be truncated' };
  }
}

export function toSavedHosts(plans: readonly HostPlan[], digest: Digest): SavedPlan['hosts'] {
  return plans.map(({ host, changes, steps }) => ({
    host,
    changes: changes.map(({ sign, what, why }) => ({ sign, what, why })),
    commands: digest(JSON.stringify(steps, withoutSecrets)),
  }));
}

/** A JSON replacer that redacts secret command arguments. */
function withoutSecrets(_key: string, value: unknown): unknown {
  return typeof value === 'object' && value !== null && 'secret' in value ? '***' : value;
}

/** One message for each host whose plan differs from the saved one. */
export function describePlanDrift(before: SavedPlan['hosts'], now: SavedPlan['hosts']): string[] {
  const names = [...new Set([...before, ...now].map(({ host }) => host))];
  return names.flatMap((name) => {
    const [saved, current] = [before, now].map((hosts) => hosts.find(({ host }) => host === name));
    if (saved === undefined) return [`${name} was not in the plan`];
    if (current === undefined) return [`${name} was in the plan but is no longer part of the run`];
    if (saved.commands === current.commands && serializeChanges(saved.changes) === serializeChanges(current.changes))
      return [];
    const added = current.changes.filter((change) => !saved.changes.some(isSameChange(change)));
    const dropped = saved.changes.filter((change) => !current.changes.some(isSameChange(change)));
    const differences = [
      ...added.map(({ sign, what, why }) => `new change: ${sign} ${what} (${why})`),
      ...dropped.map(({ sign, what }) => `no longer needed: ${sign} ${what}`),
    ];
    return [
      `${name}: ${differences.slice(0, MAX_LISTED_CHANGES).join('; ') || 'the planned commands are out of date, because lvsctl or the host has changed'}`,
    ];
  });
}

const MAX_LISTED_CHANGES = 4;

function isSameChange(change: Change): (other: Change) => boolean {
  return (other) => other.sign === change.sign && other.what === change.what && other.why === change.why;
}

function serializeChanges(changes: readonly Change[]): string {
  return JSON.stringify(changes.map(({ sign, what, why }) => [sign, what, why]));
}

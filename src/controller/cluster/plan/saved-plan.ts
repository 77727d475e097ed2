/**
 * A plan as a file: what was to be done on each host, and by what it can be told whether the same would be done now. It holds no
 * secrets and no copy of the topology: applying it plans again, and goes on only if nothing differs. Pure.
 */
import { z } from 'zod';
import type { Digest } from '../../host/desired/managed-file.ts';
import type { Change } from '../../host/operations/operation.ts';
import type { HostPlan } from './plan.ts';

const savedPlan = z.strictObject({
  lvsctl: z.literal('plan'),
  schema: z.literal(1),
  /** ISO 8601. */
  madeAt: z.string(),
  madeBy: z.string(),
  cluster: z.string(),
  /** Absolute paths. */
  topology: z.string(),
  inventory: z.string().nullable(),
  limit: z.string().nullable(),
  service: z.string().nullable(),
  /** Made without it: a generation of the configuration may be counted by the clock. */
  nowSeconds: z.int(),
  /** Of the configuration with its secrets: salted, and slow to guess. */
  seal: z.strictObject({ salt: z.string().regex(/^[0-9a-f]{32}$/), hash: z.string().regex(/^[0-9a-f]{64}$/) }),
  hosts: z.array(
    z.strictObject({
      host: z.string(),
      changes: z.array(z.strictObject({ sign: z.enum(['+', '~', '-', '!']), what: z.string(), why: z.string() })),
      /** Of all commands, secrets left out. */
      commands: z.string(),
    }),
  ),
});

export type SavedPlan = z.infer<typeof savedPlan>;

/** Whether a text is meant to be one: no topology has such a member. */
export function isSavedPlan(text: string): boolean {
  return /^\s*\{/.test(text) && /"lvsctl"\s*:\s*"plan"/.test(text);
}

/** The plan, or what is wrong with the text, one clause. */
export function parseSavedPlan(text: string): SavedPlan | { readonly problem: string } {
  try {
    const parsed = savedPlan.safeParse(JSON.parse(text));
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    return { problem: `${issue?.path.join('.') || 'the whole'}: ${issue?.message}` };
  } catch {
    return { problem: 'it is no JSON; was it cut off?' };
  }
}

export function toSavedHosts(plans: readonly HostPlan[], digest: Digest): SavedPlan['hosts'] {
  return plans.map(({ host, changes, steps }) => ({
    host,
    changes: changes.map(({ sign, what, why }) => ({ sign, what, why })),
    commands: digest(JSON.stringify(steps, withoutSecrets)),
  }));
}

/** A Secret of src/controller/transport/shell. */
function withoutSecrets(_key: string, value: unknown): unknown {
  return typeof value === 'object' && value !== null && 'secret' in value ? '***' : value;
}

/** What would be done now and was not planned, or the other way round; empty: exactly the same. A sentence a host. */
export function describePlanDrift(before: SavedPlan['hosts'], now: SavedPlan['hosts']): string[] {
  const names = [...new Set([...before, ...now].map(({ host }) => host))];
  return names.flatMap((name) => {
    const [saved, current] = [before, now].map((hosts) => hosts.find(({ host }) => host === name));
    if (saved === undefined) return [`${name} has come`];
    if (current === undefined) return [`${name} was planned for, and is not there now`];
    if (saved.commands === current.commands && serializeChanges(saved.changes) === serializeChanges(current.changes))
      return [];
    const added = current.changes.filter((change) => !saved.changes.some(isSameChange(change)));
    const dropped = saved.changes.filter((change) => !current.changes.some(isSameChange(change)));
    const differences = [
      ...added.map(({ sign, what, why }) => `now also ${sign} ${what} (${why})`),
      ...dropped.map(({ sign, what }) => `no longer ${sign} ${what}`),
    ];
    return [
      `${name}: ${differences.slice(0, MAX_LISTED_CHANGES).join('; ') || 'the same by other commands: lvsctl or what is there has changed'}`,
    ];
  });
}

/** More tell no more. */
const MAX_LISTED_CHANGES = 4;

function isSameChange(change: Change): (other: Change) => boolean {
  return (other) => other.sign === change.sign && other.what === change.what && other.why === change.why;
}

function serializeChanges(changes: readonly Change[]): string {
  return JSON.stringify(changes.map(({ sign, what, why }) => [sign, what, why]));
}

/** Schemas of holds, as stored in holds.json and as requested through the API. */
import { decimal, flag, list, matching, nullable, object, optional, type Schema, text } from '../runtime/validator.ts';

/** A request to keep this director from becoming MASTER. */
export interface HoldRecord {
  /** null means all instances. */
  readonly instance: string | null;
  /** Who placed the hold. It prevents one owner from accidentally releasing another owner's hold. */
  readonly owner: string;
  readonly reason: string | null;
  /** Epoch ms. */
  readonly since: number;
  /** Expiry time in epoch ms. */
  readonly until: number;
  /**
   * VIPs of the virtual router. If set, the hold lasts, even past `until`, while a peer reports that it is MASTER of
   * one of them. It is suspended while no peer does, because the VIPs would otherwise have no MASTER.
   */
  readonly whileServed?: readonly string[] | undefined;
}

const time = decimal(0, Number.MAX_SAFE_INTEGER);
const name = matching((value) => value !== '' && value.length <= 255, 'a name');

export const holdsSchema: Schema<readonly HoldRecord[]> = list(
  object({
    instance: nullable(name),
    owner: name,
    reason: nullable(text),
    since: time,
    until: time,
    whileServed: optional(list(text)),
  }),
);

/**
 * 10 minutes: longer than an apply takes from one director to the next, but short enough that a forgotten hold does
 * little harm.
 */
export const DEFAULT_HOLD_MS = 600_000;
const MAX_HOLD_MS = 86_400_000;

export const holdRequestSchema = object({
  instance: optional(nullable(name)),
  owner: name,
  reason: optional(nullable(text)),
  /** @default DEFAULT_HOLD_MS */
  forMs: optional(decimal(1, MAX_HOLD_MS)),
  whileServed: optional(list(text)),
  /** Allows a hold on an instance that will only exist in the next configuration. @default false */
  comes: optional(flag),
});

/** A missing `instance` matches all instances, and a missing `owner` matches all owners. */
export const releaseRequestSchema = object({ instance: optional(nullable(name)), owner: optional(nullable(name)) });

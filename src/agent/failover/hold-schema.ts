/** Holds as they are kept on disk and asked for over the control socket. */
import { decimal, flag, list, matching, nullable, object, optional, type Schema, text } from '../runtime/validator.ts';

/** Somebody's wish that instances of this director do not become MASTER. */
export interface HoldRecord {
  /** null: every instance. */
  readonly instance: string | null;
  /** Who holds; what one has held another does not release by chance. */
  readonly owner: string;
  readonly reason: string | null;
  /** Epoch ms. */
  readonly since: number;
  /** Epoch ms from which it no longer holds. */
  readonly until: number;
  /**
   * VIPs of its virtual router: it lasts, also beyond its time, as long as another director says in the exchange that it is
   * MASTER of one of them, and rests when none does, for then nobody serves.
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

/** 10 min: longer than an apply takes from one director to the next, short enough for a night in which nobody looks. */
export const DEFAULT_HOLD_MS = 600_000;
const MAX_HOLD_MS = 86_400_000;

export const holdRequestSchema = object({
  instance: optional(nullable(name)),
  owner: name,
  reason: optional(nullable(text)),
  /** @default HOLD_MS */
  forMs: optional(decimal(1, MAX_HOLD_MS)),
  whileServed: optional(list(text)),
  /** The instance may come with the next configuration only. @default false */
  comes: optional(flag),
});

/** Of no instance in particular: of all. Of no owner in particular: whoever holds. */
export const releaseRequestSchema = object({ instance: optional(nullable(name)), owner: optional(nullable(name)) });

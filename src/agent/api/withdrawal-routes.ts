/** The API routes that withdraw this director's announcements, and restore them. */
import * as z from 'zod/mini';
import { matching, nameSchema } from '../../model/config/field-schemas.ts';
import type { Announcer } from '../bgp/announcer.ts';
import { HttpError } from '../runtime/http-error.ts';
import { validate } from '../runtime/json-validator.ts';

const MAX_REASON_LENGTH = 200;

const withdrawSchema = z.object({
  owner: nameSchema,
  reason: z.optional(
    z.nullable(matching((text) => text.length <= MAX_REASON_LENGTH, `at most ${MAX_REASON_LENGTH} characters`)),
  ),
  /** Skips the check of `min_directors`. lvsctl does its own, with the state of all directors. */
  force: z.optional(z.boolean()),
});

export function withdraw(announcer: Announcer, body: unknown, since: number): { json: object } {
  const { owner, reason = null, force } = validate(withdrawSchema, body, 'withdraw');
  if (!announcer.state?.announcements.length)
    throw new HttpError('unknown_announcement', 'this director announces no VIP by BGP');
  const objections = force ? [] : announcer.findWithdrawalObjections();
  if (objections.length > 0)
    throw new HttpError('unsafe_withdrawal', `${objections.join('; ')}; use --force to withdraw anyway`);
  announcer.setWithdrawal({ owner, reason, since });
  return { json: { bgp: announcer.state } };
}

export function announce(announcer: Announcer): { json: object } {
  announcer.setWithdrawal(undefined);
  return { json: { bgp: announcer.state ?? null } };
}

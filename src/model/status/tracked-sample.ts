/** The reply to `POST /v1/tracked`: the established TCP connections that a director routes. */
import * as z from 'zod/mini';

/** The keys of this many IPv6 connections fit into one request. */
export const MAX_TRACKED_SAMPLE = 2_000;

export const trackedSampleSchema = z.object({ total: z.number(), keys: z.array(z.string()) });
export type TrackedSample = z.infer<typeof trackedSampleSchema>;

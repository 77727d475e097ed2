/** Validates the response to `GET /v1/state`, in its ordinary or its compact form (compact-state.ts). */
import { z } from 'zod';
import { type AgentState, agentState, type CheckState, type DestinationState } from './agent-state.ts';
import type { Endpoint } from './compact-state.ts';
import { checkState } from './health-state.ts';
import { destinationState, serviceState } from './ipvs-state.ts';

/** These lists are checked by plain loops, because zod would copy each of them. */
const areIndexes = (value: unknown): boolean => Array.isArray(value) && value.every(Number.isSafeInteger);
const areRows = (value: unknown): boolean =>
  Array.isArray(value) && value.every((row) => Array.isArray(row) && row.every(Number.isFinite));

const compactSchema = agentState
  .extend({
    ipvs: agentState.shape.ipvs.extend({
      services: z.array(serviceState.extend({ destinations: z.custom<number[][]>(areRows) })),
    }),
    checks: z.array(z.tuple([z.string(), z.custom<number[]>(areIndexes)])),
    endpoints: z.array(destinationState.pick({ name: true, address: true, forward: true })),
    results: z.array(checkState),
  })
  .refine(
    ({ ipvs, checks, endpoints, results }) =>
      checks.every(([, indexes]) => indexes.every((index) => index in results)) &&
      ipvs.services.every(({ destinations }) => destinations.every((row) => (row[0] ?? 0) in endpoints)),
    'an index is out of range',
  );

export function parseAgentState(body: unknown): z.ZodSafeParseResult<AgentState> {
  const isCompact = typeof body === 'object' && body !== null && 'form' in body && body.form === 'compact';
  return isCompact ? compactSchema.transform(expandState).safeParse(body) : agentState.safeParse(body);
}

function expandState({ endpoints, results, ...state }: z.infer<typeof compactSchema>): AgentState {
  const services = state.ipvs.services.map((service) => ({
    ...service,
    destinations: service.destinations.map((row) => toDestination(endpoints[row[0] ?? 0] as Endpoint, row)),
  }));
  const checks: CheckState[] = [];
  for (const [service, indexes] of state.checks)
    for (const index of indexes) checks.push({ ...(results[index] as CheckState), service });
  return { ...state, ipvs: { ...state.ipvs, services }, checks };
}

function toDestination({ name, address, forward }: Endpoint, row: readonly number[]): DestinationState {
  const at = (index: number): number => row[index] ?? 0;
  const destination: DestinationState = {
    name,
    address,
    port: at(1),
    forward,
    weight: at(2),
    active: at(3),
    inactive: at(4),
    persistent: at(5),
    connections: at(6),
    inPackets: at(7),
    outPackets: at(8),
    inBytes: at(9),
    outBytes: at(10),
  };
  if (row.length > 11)
    destination.rates = {
      connections: at(11),
      inPackets: at(12),
      outPackets: at(13),
      inBytes: at(14),
      outBytes: at(15),
    };
  return destination;
}

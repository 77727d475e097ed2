/** Defines what the file of a kind of check provides. */

import type * as z from 'zod/mini';
import { alternatives } from '../parser/combinators.ts';
import { port } from '../parser/network-values.ts';
import { type Keys, parsedBy, type RecordParser, record, type Stored } from '../parser/record.ts';
import { onlyTrue, scalar } from '../parser/scalars.ts';
import { readBoolean, readInteger } from '../parser/spellings.ts';
import { type CheckTarget, sharedCheckKeys } from './shared-keys.ts';

export type CheckProblem = readonly [message: string, expected: string];

export interface CheckDefinition<Parser, Options> {
  /** The keys of the kind. The first one has its name. */
  readonly keys: Parser;
  /** The transport protocol of the probe. If null, the check has no port and does not support `via: vip`. */
  readonly protocol: 'tcp' | 'udp' | null;
  /** Set if the check needs no argument, and can therefore be written as a single word. */
  readonly isBare?: true;
  /** Whether starting a probe takes much CPU time. Such probes start alone, because they would delay the others. */
  isExpensive?(options: Options): boolean;
  /** Describes a probe for messages. `endpoint` is the probed address, with the port if the check has one. */
  describeProbe(options: Options, endpoint: string): string;
  /** Converts the options that `withLogic` has added back to keys. A null value removes an option. */
  describeKeys?(options: Options): object;
  /** Returns a problem if the options contradict each other or the target. */
  findProblem?(options: Options, target: CheckTarget): CheckProblem | undefined;
}

export function defineCheck<K extends Keys, Shape extends z.core.$ZodShape>(
  definition: CheckDefinition<RecordParser<K, Shape>, Stored<Shape>>,
): CheckDefinition<RecordParser<K, Shape>, Stored<Shape>> {
  return definition;
}

export function checkRecord<K extends Keys>(expected: string, keys: K): RecordParser<K> {
  return parsedBy(record(expected, keys), record(expected, { ...keys, ...sharedCheckKeys }));
}

/** Lists those of the given keys of a target that are set, in backticks. */
export function listTargetKeys({ address, port, from, mark }: CheckTarget, keys: readonly string[]): string {
  const set = Object.entries({ connect: address, port, from, mark }).filter(
    ([key, value]) => keys.includes(key) && value !== null,
  );
  return set.map(([key]) => `\`${key}\``).join(', ');
}

/** The argument of a kind of check that needs no other. */
export const portOrTrue = alternatives<number | true>("a port, or true for the realserver's port", {
  scalar: scalar<number | true>(
    'a port from 1 to 65535, or true',
    { anyOf: [port.json, onlyTrue.json] },
    (raw) => readBoolean(raw) || readInteger(raw, 1, 65535),
  ),
});

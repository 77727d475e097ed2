/** Lists the kinds of health check. Everything about one kind is in its file in checks/. */

import * as z from 'zod/mini';
import { type Address, getFamily } from '../address.ts';
import type { CheckDefinition, CheckProblem } from './checks/check-kind.ts';
import { dnsCheck } from './checks/dns.ts';
import { fileCheck } from './checks/file.ts';
import { httpCheck, httpsCheck } from './checks/http.ts';
import { pingCheck } from './checks/ping.ts';
import { scriptCheck } from './checks/script.ts';
import {
  type CheckTarget,
  type CheckTiming,
  checkDefaults,
  purpose,
  target,
  targetSchema,
} from './checks/shared-keys.ts';
import { smtpCheck } from './checks/smtp.ts';
import { tcpCheck } from './checks/tcp.ts';
import { udpCheck } from './checks/udp.ts';
import type { Keys, RecordParser, Stored } from './parser/record.ts';

/** When you add a kind, compile errors show where it needs a probe and a row in the table of keywords. */
export const CHECK_KINDS = {
  tcp: tcpCheck,
  http: httpCheck,
  https: httpsCheck,
  smtp: smtpCheck,
  dns: dnsCheck,
  udp: udpCheck,
  ping: pingCheck,
  script: scriptCheck,
  file: fileCheck,
};

type Kinds = typeof CHECK_KINDS;
export type KindName = keyof Kinds;
type Options<Shape extends z.core.$ZodShape> = keyof Shape extends never ? unknown : Stored<Shape>;

export type CheckKind = {
  [Kind in KindName]: { readonly kind: Kind } & Options<Kinds[Kind]['keys']['shape']>;
}[KindName];
export type CheckConfig = CheckKind &
  Stored<typeof purpose.shape> & { readonly timing: CheckTiming; readonly target: CheckTarget };

export function getDefinition(kind: KindName): CheckDefinition<RecordParser<Keys>, object> {
  return CHECK_KINDS[kind] as never;
}

const sharedShape = { timing: z.object(checkDefaults.shape), target: targetSchema, ...purpose.shape };
const kindSchemas = Object.entries(CHECK_KINDS).map(([kind, { keys }]) =>
  z.object({ kind: z.literal(kind), ...keys.shape, ...sharedShape }),
);

export const checkSchema = (z.discriminatedUnion('kind', kindSchemas as never) as z.ZodMiniType<CheckConfig>).check(
  z.refine(({ kind, target }) => target.via === 'rip' || usesPort(kind), {
    error: '`via: rip`, because this kind of check does not support `via: vip`',
    path: ['target', 'via'],
    abort: true,
  }),
);

export function usesPort(kind: KindName): boolean {
  return CHECK_KINDS[kind].protocol !== null;
}

export function isExpensive(check: CheckKind): boolean {
  return getDefinition(check.kind).isExpensive?.(check) ?? false;
}

/** Whether the check passes if the realserver sends nothing. Only a UDP check can. */
export function acceptsSilence(check: CheckKind): boolean {
  if (check.kind !== 'udp') return false;
  return (check.expectHex ?? check.requireReply ?? check.minReplyLength ?? check.maxReplyLength) === undefined;
}

export function describeCheck(check: CheckKind, endpoint: string): string {
  return getDefinition(check.kind).describeProbe(check, endpoint);
}

/** Converts a check back to the keys of the topology. The first key is the kind of the check. */
export function describeCheckKeys({ kind, timing, target: { address, ...others }, ...options }: CheckConfig): object {
  const { keys, describeKeys } = getDefinition(kind);
  return {
    [kind]: true,
    ...keys.describe(options),
    ...describeKeys?.(options),
    ...target.describe(others),
    connect: address && { address },
    ...checkDefaults.describe(timing),
  };
}

/** @param realserver - the address that is probed unless the check specifies another address */
export function findOptionProblem(check: CheckConfig, realserver: Address): CheckProblem | undefined {
  const [source, probed] = [check.target.from?.address, check.target.address ?? realserver];
  const own = getDefinition(check.kind).findProblem?.(check, check.target);
  if (own !== undefined || source == null || getFamily(source) === getFamily(probed)) return own;
  return [
    `cannot probe ${probed} from ${source}: the address families differ`,
    'source and destination addresses of the same family',
  ];
}

/** Fuzzes the parser, the validator and the router. reference-validator.ts decides which packets must be dropped. */

import { createHmac } from 'node:crypto';
import { describe, expect, inject, it } from 'vitest';
import { verifyHmac } from '../../../../src/agent/vrrp/protocol/hmac-verification.ts';
import type { Instance } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import {
  type Authenticate,
  acceptPacket,
  type ReceivedPacket,
} from '../../../../src/agent/vrrp/protocol/packet-validation.ts';
import { getSetBackThresholdMs, type SenderState } from '../../../../src/agent/vrrp/protocol/replay-protection.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import type { Router, RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import type { Address } from '../../../../src/model/address.ts';
import { fuzzPacket, PACKET_VARIANTS, type PacketVariant, validPacket, WALL_MS } from './fuzz-packets.ts';
import { findBrokenInvariant } from './invariants.ts';
import { isValidPacket } from './reference-validator.ts';
import { nextDeadlineMs } from './router-queries.ts';
import { pick, seededRandom } from './seeded-random.ts';
import { stepRouter } from './step-router.ts';

const COUNT = inject('soak') ? 1_000_000 : 20_000;
const SOAK_MS = 1_200_000;
/** Number of packets sent to a router before it is replaced with a new one. */
const CHAIN = 200;

const VERDICTS = [
  'accepted',
  'truncated',
  'version',
  'type',
  'no-addresses',
  'length',
  'interval',
  'checksum',
  'ttl',
  'transport',
  'own-source',
  'unknown-source',
  'unrelated-router',
  'authentication-type',
  'password',
  'version-mismatch',
  'interval-mismatch',
  'hmac-missing',
  'hmac-malformed',
  'hmac-unknown-key',
  'hmac-wrong',
  'hmac-stale',
  'hmac-replayed',
  'vrid',
];

/** Returns a router that has just started as BACKUP, as adopted MASTER or in FAULT. */
function startRouter({ setup }: PacketVariant, as: 'BACKUP' | 'MASTER' | 'FAULT'): Router {
  const interfaces = { [setup.interface]: { up: as !== 'FAULT', addresses: [setup.source!] } };
  const found = { [setup.name]: as === 'MASTER' ? ('fresh' as const) : ('absent' as const) };
  const events: RouterEvent[] = [
    { type: 'interfaces', interfaces },
    { type: 'config', setups: [setup], found },
  ];
  return events.reduce((router, event) => stepRouter(router, event, 0).router, newRouter(0));
}

/** Mirrors packet-receiver.ts. Returns undefined for a packet that is not for a local instance. */
function toEvent(packet: ReceivedPacket, accepted: ReturnType<typeof acceptPacket>): RouterEvent | undefined {
  if (accepted.verdict === 'foreign') return undefined;
  const { instance } = accepted;
  if (accepted.verdict === 'dropped') {
    return { type: 'dropped', instance, reason: accepted.reason, ...(accepted.isAlive ? { isAlive: true } : {}) };
  }
  return { type: 'advertisement', instance, advertisement: accepted.advertisement, source: packet.source };
}

/**
 * Whether only the drop counters changed. If the packet proves that a peer is alive, the master_down timer may change
 * too.
 */
function isUntouched(before: Router, after: Router, isAlive: boolean): boolean {
  if (before.around !== after.around) return false;
  const may = isAlive ? ['dropped', 'masterDownAtMs'] : ['dropped'];
  return Object.entries(before.instances).every(([name, one]) =>
    Object.keys(one).every(
      (key) => may.includes(key) || one[key as keyof Instance] === after.instances[name]?.[key as keyof Instance],
    ),
  );
}

type Senders = Map<Address, SenderState>;

/** Uses a fixed wall-clock time. */
function createAuthenticator(hmac: PacketVariant['hmac'], senders: Senders): Authenticate {
  if (hmac === undefined) return () => undefined;
  const guard = {
    keys: [hmac.key],
    unsigned: hmac.unsigned,
    tolerance: { windowMs: 5_000, intervalMs: 1_000, setBackMs: getSetBackThresholdMs(true, 5_000) },
    senders,
  };
  return (_instance, signed) =>
    verifyHmac(signed, guard, { nowMs: 0, wallMs: WALL_MS }, (key, bytes) =>
      createHmac('sha256', key).update(bytes).digest(),
    );
}

/** Mirrors how hmac-authenticator.ts updates the sender state. */
function remember(accepted: ReturnType<typeof acceptPacket>, { source }: ReceivedPacket, senders: Senders): void {
  const sender = accepted.verdict === 'accepted' ? accepted.signed?.sender : undefined;
  const known = accepted.verdict === 'dropped' ? accepted.sender : sender;
  if (known !== undefined) senders.set(source, known);
}

interface CheckResult {
  readonly router: Router;
  readonly verdict: string;
  /** Describes the failure, if any. */
  readonly problem: string | undefined;
}

/** Runs the timers first, so that any later change is caused by the packet. */
function checkPacket(
  { setup, hmac }: PacketVariant,
  packet: ReceivedPacket,
  router: Router,
  nowMs: number,
  senders: Senders,
): CheckResult {
  const before = stepRouter(router, { type: 'time' }, nowMs).router;
  const rule = hmac && {
    keyId: hmac.key.id,
    key: hmac.key.bytes,
    isRequired: hmac.unsigned === 'reject',
    wallSeconds: WALL_MS / 1000,
    windowSeconds: 5,
    last: senders.get(packet.source)?.lastSequence ?? null,
  };
  const accepted = acceptPacket(packet, [setup], createAuthenticator(hmac, senders));
  const verdict = 'reason' in accepted ? accepted.reason : accepted.verdict;
  remember(accepted, packet, senders);
  const isAccepted = accepted.verdict === 'accepted';
  const isAlive = accepted.verdict === 'dropped' && accepted.isAlive === true;
  const event = toEvent(packet, accepted);
  const { router: after, effects } =
    event === undefined ? { router: before, effects: [] } : stepRouter(before, event, nowMs);
  // A BACKUP checks with a probe whether the sender of stale advertisements has the VIP (stale-master.ts).
  const actions = effects.filter(({ type }) => !(isAlive && type === 'probe'));
  const problems = [
    isAccepted !== isValidPacket(setup, packet, rule) && `${verdict}, wrongly`,
    !isAccepted &&
      (actions.length > 0 || !isUntouched(before, after, isAlive)) &&
      `${verdict}, but the packet changed the state`,
    effects.some(({ type }) => type === 'unexpected') && 'the event was reported as unexpected',
    findBrokenInvariant(after),
  ];
  return { router: after, verdict, problem: problems.find((problem) => typeof problem === 'string') };
}

/**
 * Sends `count` packets.
 * @returns the number of packets per validation result
 */
function flood(count: number): Map<string, number> {
  const random = seededRandom(inject('seed'));
  const verdicts = new Map<string, number>();
  for (let index = 0; index < count;) {
    const form = pick(random, PACKET_VARIANTS);
    let router = startRouter(form, pick(random, ['BACKUP', 'MASTER', 'FAULT']));
    const senders: Senders = new Map();
    let nowMs = 0;
    for (const end = index + CHAIN; index < end; index++) {
      // Packets arrive at the same time or up to 500 ms apart. No timer deadline is skipped.
      if (random(4) === 0)
        nowMs = Math.min(nowMs + random(500), nextDeadlineMs(router, nowMs) ?? Number.POSITIVE_INFINITY);
      const packet = fuzzPacket(form, random);
      const result = checkPacket(form, packet, router, nowMs, senders);
      if (result.problem !== undefined) expect.fail(`${result.problem}: ${formatPacket(form, packet)}`);
      router = result.router;
      verdicts.set(result.verdict, (verdicts.get(result.verdict) ?? 0) + 1);
    }
  }
  return verdicts;
}

const formatPacket = (form: PacketVariant, { payload, ...envelope }: ReceivedPacket): string =>
  `${form.name}: ${JSON.stringify({ ...envelope, hex: Buffer.from(payload).toString('hex') })} (seed ${inject('seed')})`;

describe('fuzzed packets', () => {
  it(
    `${COUNT} packets never break the router, and invalid ones change only counters`,
    () => {
      const verdicts = flood(COUNT);
      console.log(`verdicts: ${[...verdicts].map(([verdict, count]) => `${verdict} ${count}`).join(', ')}`);
      // Every validation rule must have been exercised.
      expect(VERDICTS.filter((verdict) => (verdicts.get(verdict) ?? 0) < COUNT / 2000)).toEqual([]);
    },
    SOAK_MS,
  );

  it.each(PACKET_VARIANTS)('$name: accepts valid packets and rejects any single bit flip', (form) => {
    const random = seededRandom(inject('seed'));
    const authenticate = createAuthenticator(form.hmac, new Map());
    for (let count = 0; count < 20; count++)
      expect(acceptPacket(validPacket(form, random), [form.setup], authenticate).verdict).toBe('accepted');
    const packet = validPacket(form, random);
    for (let bit = 0; bit < Math.min(packet.payload.length, 100) * 8; bit++) {
      const payload = packet.payload.slice();
      payload[bit >> 3] = (payload[bit >> 3] ?? 0) ^ (1 << (bit & 7));
      expect(acceptPacket({ ...packet, payload }, [form.setup], authenticate).verdict).not.toBe('accepted');
    }
  });
});

/**
 * What happens to the pair, and who owns the addresses in the end. Where a peer does otherwise than we do, a comment says who is
 * right by the RFC; what it does is asserted all the same, so that a release that does better is noticed.
 */
import { expect } from 'vitest';
import { waitUntil } from '../vrrp/wait-until.ts';
import { expectAdverts, expectAnnounced, expectHeldVips, expectSilent } from './assertions.ts';
import type { InteropCase } from './matrix.ts';
import {
  getMasterDownMs,
  getSkewMs,
  getVips,
  type PairMember,
  type PairOverrides,
  type RouterPair,
  startSecond,
  TOLERANCE_MS,
  withRouterPair,
} from './router-pair.ts';

/**
 * Version 3 over IPv4 as RFC 9568 section 5.2.8 has it. keepalived 2.2.7 and FRR 8.4 go by RFC 5798, and discard it: the form that
 * is sent must be theirs (`checksum: pseudo-header`, the default); we read both.
 */
export async function runPlainChecksumCase(peer: InteropCase['peer']): Promise<void> {
  const cell = { peer, version: 3, family: 4, transport: 'multicast', master: 'us', scenario: 'crash' } as const;
  await withRouterPair(cell, { first: { checksum: 'plain' } }, expectTwoMasters);
}

interface Scenario {
  readonly overrides: (cell: InteropCase) => PairOverrides;
  readonly play: (pair: RouterPair) => Promise<void>;
}

export async function runCase(cell: InteropCase): Promise<void> {
  const { overrides, play } = SCENARIOS[cell.scenario];
  await withRouterPair(cell, overrides(cell), play);
}

const SCENARIOS: Readonly<Record<InteropCase['scenario'], Scenario>> = {
  crash: { overrides: () => ({}), play: crash },
  'clean stop': { overrides: () => ({}), play: cleanStop },
  'priority change': { overrides: () => ({ second: { preempt: true } }), play: priorityChange },
  preemption: { overrides: () => ({ first: { priority: 100 }, second: { priority: 200, preempt: true } }), play: preemption },
  'wrong authentication': { overrides: () => ({ first: { password: 's3cret' }, second: { password: 'other' } }), play: expectTwoMasters },
  'VRID clash': { overrides: (cell) => ({ second: { vips: getVips(cell, 200) } }), play: vridClash },
  'interval mismatch': { overrides: ({ version }) => ({ first: { intervalMs: 2000 }, second: { intervalMs: version === 2 ? 1000 : 500 } }), play: intervalMismatch },
}; // biome-ignore format: a table

/**
 * FRR sends its first advertisement into its macvlan while that has no carrier yet, where it is lost: the next one comes an
 * interval later. RFC 9568 section 6.4.2 (and keepalived, and we) send it at once. The announcements go out in time.
 */
function getFirstAdvertDelayMs({ testCase }: RouterPair, { isUs, conf }: PairMember): number {
  return !isUs && testCase.peer === 'FRR' ? conf.intervalMs : 0;
}

/** RFC 9568 section 6.4.2: the Active_Down_Timer. */
async function crash(pair: RouterPair): Promise<void> {
  const { capture, first, second } = pair;
  await startSecond(pair);
  await first.router.crash();
  const takeover = await capture.next(second.router.source, Date.now());
  const lastMs = capture.last(first.router.source)?.atMs ?? 0;
  const waitedMs = takeover.atMs - lastMs;
  expect(waitedMs).toBeGreaterThan(3 * first.conf.intervalMs - 50);
  expect(waitedMs).toBeLessThan(getMasterDownMs(pair) + getFirstAdvertDelayMs(pair, second) + TOLERANCE_MS);
  await expectAnnounced(pair, second, lastMs);
  await expectHeldVips(second, 'all');
  // Our addresses have a lifetime in the kernel; those of a keepalived or FRR that was killed stay until the machine is gone.
  await expectHeldVips(first, first.isUs ? 'none' : 'all');
  await expectSilent(pair, first, second, takeover.atMs);
  expect(capture.adverts.filter(({ priority }) => priority === 0)).toEqual([]);
}

/** RFC 9568 section 6.4.3, Shutdown: priority 0, and the other waits its skew only. */
async function cleanStop(pair: RouterPair): Promise<void> {
  const { capture, first, second } = pair;
  await startSecond(pair);
  first.router.stop();
  const zero = await waitUntil('priority 0', () =>
    capture.adverts.find(({ source, priority }) => source === first.router.source && priority === 0),
  );
  const takeover = await capture.next(second.router.source, zero.atMs);
  expect(takeover.atMs - zero.atMs).toBeLessThan(getSkewMs(pair) + getFirstAdvertDelayMs(pair, second) + TOLERANCE_MS);
  await expectAnnounced(pair, second, zero.atMs);
  await expectHeldVips(second, 'all');
  await expectHeldVips(first, 'none');
  await expectSilent(pair, first, second, takeover.atMs);
}

/** RFC 9568 section 6.4.2: a lower priority is discarded by whoever may pre-empt, and the Active_Down_Timer runs on. */
async function priorityChange(pair: RouterPair): Promise<void> {
  const { capture, first, second } = pair;
  await startSecond(pair);
  first.router.setPriority(50);
  const lowered = await waitUntil('the lower priority', () =>
    capture.adverts.find(({ source, priority }) => source === first.router.source && priority === 50),
  );
  const takeover = await capture.next(second.router.source, lowered.atMs);
  expect(takeover.atMs - lowered.atMs).toBeLessThan(
    getMasterDownMs(pair) + getFirstAdvertDelayMs(pair, second) + TOLERANCE_MS,
  );
  await expectFirstStepsDown(pair, takeover.atMs);
}

/** RFC 9568 section 6.1, Preempt_Mode. */
async function preemption(pair: RouterPair): Promise<void> {
  const { capture, second } = pair;
  await second.router.start();
  const takeover = await capture.next(second.router.source, 0);
  await expectFirstStepsDown(pair, takeover.atMs);
}

/** RFC 9568 section 6.4.3: a higher priority wins, without a word; ours is one last advertisement of its own (src/agent/vrrp/protocol/master-state.ts). */
async function expectFirstStepsDown(pair: RouterPair, takeoverMs: number): Promise<void> {
  const { capture, first, second } = pair;
  await expectAnnounced(pair, second, takeoverMs - getFirstAdvertDelayMs(pair, second) - second.conf.intervalMs);
  await expectHeldVips(second, 'all');
  await expectHeldVips(first, 'none');
  const next = await capture.next(second.router.source, takeoverMs + first.conf.intervalMs / 2);
  await expectSilent(pair, first, second, next.atMs);
  expect(capture.adverts.filter(({ priority }) => priority === 0)).toEqual([]);
}

/** Each discards what the other says, so each is MASTER (RFC 3768 section 7.1: MUST discard). */
async function expectTwoMasters(pair: RouterPair): Promise<void> {
  const { first, second, testCase } = pair;
  const sinceMs = Date.now();
  await second.router.start();
  if (second.isUs && testCase.transport === 'multicast') {
    await expectSecondStaysOut(pair, sinceMs);
    return;
  }
  for (const member of [first, second])
    await expectAdverts(pair, member, isSilencedByDiscards(testCase, member) ? 1 : 4);
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'all');
}

/**
 * Ours: before it serves for the first time it asks who has its addresses (RFC 5227), and one that answers and is no peer that we
 * know of has them: no second MASTER.
 */
async function expectSecondStaysOut({ capture, first, second }: RouterPair, sinceMs: number): Promise<void> {
  for (const after of [3, 5]) await capture.next(first.router.source, sinceMs + after * first.conf.intervalMs);
  expect(capture.last(second.router.source)).toBeUndefined();
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'none');
}

/**
 * keepalived 2.2.7 as MASTER sets its advertisement timer anew with every packet that it discards: one that comes more often
 * than its own interval keeps it from advertising at all, though it goes on holding the addresses. By the RFCs a discarded packet
 * changes nothing.
 */
function isSilencedByDiscards({ peer }: InteropCase, { isUs }: PairMember): boolean {
  return !isUs && peer === 'keepalived';
}

/**
 * Another router with our VRID and other addresses. RFC 9568 section 7.1 lets a receiver compare the lists (MAY), to log what it
 * finds; RFC 3768 section 7.1 has one that compares discard the packet, unless its sender is the owner. We log, and believe
 * it: two directors whose lists differ for the time of a change must not both be MASTER. So do FRR and keepalived since 2.3.3;
 * Debian's 2.2.7 discards in both versions, and becomes MASTER of its own addresses.
 */
async function vridClash(pair: RouterPair): Promise<void> {
  const { capture, first, second, testCase } = pair;
  if (!second.isUs && testCase.peer === 'keepalived') {
    await expectTwoMasters(pair);
    return;
  }
  const sinceMs = Date.now();
  await second.router.start();
  const advert = await capture.next(first.router.source, sinceMs + getMasterDownMs(pair));
  await expectSilent(pair, second, first, advert.atMs);
  expect(capture.last(second.router.source)).toBeUndefined();
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'none');
}

/** Version 2 discards another interval (RFC 3768 section 7.1), version 3 learns that of the MASTER (RFC 9568 section 6.1). */
async function intervalMismatch(pair: RouterPair): Promise<void> {
  const { capture, first, second, testCase } = pair;
  if (testCase.version === 2) {
    await expectTwoMasters(pair);
    return;
  }
  await second.router.start();
  const advert = await capture.next(first.router.source, Date.now());
  // By its own interval, a quarter of the MASTER's, it would give the MASTER up between any two advertisements; it may have done
  // so once, before it heard the first, and then gives way at once.
  await expectSilent(pair, second, first, advert.atMs + second.conf.intervalMs);
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'none');
}

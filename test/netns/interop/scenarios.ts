/**
 * The interoperability scenarios, and which router holds the VIPs after each. Where a peer behaves differently from
 * ours, a comment states what the RFC requires. The peer's actual behaviour is still asserted, so that a change in a
 * new release is noticed.
 */
import { expect } from 'vitest';
import { waitUntil } from '../../wait.ts';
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
 * Sends the VRRPv3 IPv4 checksum of RFC 9568 section 5.2.8. keepalived 2.2.7 and FRR 8.4 follow RFC 5798 and discard
 * such packets. That is why `checksum: pseudo-header` is the default. Our process accepts both forms.
 */
export async function runPlainChecksumCase(peer: InteropCase['peer']): Promise<void> {
  const testCase = { peer, version: 3, family: 4, transport: 'multicast', master: 'us', scenario: 'crash' } as const;
  await withRouterPair(testCase, { first: { checksum: 'plain' } }, expectTwoMasters);
}

interface Scenario {
  readonly overrides: (testCase: InteropCase) => PairOverrides;
  readonly play: (pair: RouterPair) => Promise<void>;
}

export async function runCase(testCase: InteropCase): Promise<void> {
  const { overrides, play } = SCENARIOS[testCase.scenario];
  await withRouterPair(testCase, overrides(testCase), play);
}

const SCENARIOS: Readonly<Record<InteropCase['scenario'], Scenario>> = {
  crash: { overrides: () => ({}), play: crash },
  'clean stop': { overrides: () => ({}), play: cleanStop },
  'priority change': { overrides: () => ({ second: { preempt: true } }), play: priorityChange },
  preemption: { overrides: () => ({ first: { priority: 100 }, second: { priority: 200, preempt: true } }), play: preemption },
  'wrong authentication': { overrides: () => ({ first: { password: 's3cret' }, second: { password: 'other' } }), play: expectTwoMasters },
  'VRID clash': { overrides: (testCase) => ({ second: { vips: getVips(testCase, 200) } }), play: vridClash },
  'interval mismatch': { overrides: ({ version }) => ({ first: { intervalMs: 2000 }, second: { intervalMs: version === 2 ? 1000 : 500 } }), play: intervalMismatch },
}; // biome-ignore format: a table

/**
 * FRR sends its first advertisement while its macvlan has no carrier, so it is lost and the next one follows an
 * interval later. RFC 9568 section 6.4.2 requires it immediately, as keepalived and our process send it. FRR's
 * announcements are on time.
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
  // Our VIPs have a kernel lifetime and expire. Those of a killed keepalived or FRR stay until the machine goes down.
  await expectHeldVips(first, first.isUs ? 'none' : 'all');
  await expectSilent(pair, first, second, takeover.atMs);
  expect(capture.adverts.filter(({ priority }) => priority === 0)).toEqual([]);
}

/** RFC 9568 section 6.4.3, Shutdown: the MASTER sends priority 0, and the BACKUP waits only for its skew time. */
async function cleanStop(pair: RouterPair): Promise<void> {
  const { capture, first, second } = pair;
  await startSecond(pair);
  first.router.stop();
  const zero = await waitUntil('priority 0 is advertised', () =>
    capture.adverts.find(({ source, priority }) => source === first.router.source && priority === 0),
  );
  const takeover = await capture.next(second.router.source, zero.atMs);
  expect(takeover.atMs - zero.atMs).toBeLessThan(getSkewMs(pair) + getFirstAdvertDelayMs(pair, second) + TOLERANCE_MS);
  await expectAnnounced(pair, second, zero.atMs);
  await expectHeldVips(second, 'all');
  await expectHeldVips(first, 'none');
  await expectSilent(pair, first, second, takeover.atMs);
}

/** RFC 9568 section 6.4.2: a BACKUP that may preempt discards a lower priority, so its Active_Down_Timer expires. */
async function priorityChange(pair: RouterPair): Promise<void> {
  const { capture, first, second } = pair;
  await startSecond(pair);
  first.router.setPriority(50);
  const lowered = await waitUntil('the lower priority is advertised', () =>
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

/**
 * RFC 9568 section 6.4.3: a MASTER steps down silently for a higher priority. Ours sends one last advertisement
 * (src/agent/vrrp/protocol/master-state.ts).
 */
async function expectFirstStepsDown(pair: RouterPair, takeoverMs: number): Promise<void> {
  const { capture, first, second } = pair;
  await expectAnnounced(pair, second, takeoverMs - getFirstAdvertDelayMs(pair, second) - second.conf.intervalMs);
  await expectHeldVips(second, 'all');
  await expectHeldVips(first, 'none');
  const next = await capture.next(second.router.source, takeoverMs + first.conf.intervalMs / 2);
  await expectSilent(pair, first, second, next.atMs);
  expect(capture.adverts.filter(({ priority }) => priority === 0)).toEqual([]);
}

/** Each router discards the other's advertisements, so both become MASTER (RFC 3768 section 7.1: MUST discard). */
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
 * Our process probes for its VIPs before it first becomes MASTER (RFC 5227). A reply from a host that is not a known
 * peer counts as a conflict, so it does not become a second MASTER.
 */
async function expectSecondStaysOut({ capture, first, second }: RouterPair, sinceMs: number): Promise<void> {
  for (const after of [3, 5]) await capture.next(first.router.source, sinceMs + after * first.conf.intervalMs);
  expect(capture.last(second.router.source)).toBeUndefined();
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'none');
}

/**
 * As MASTER, keepalived 2.2.7 restarts its advertisement timer for every packet that it discards. Packets that arrive
 * faster than its interval stop it from advertising, although it keeps the VIPs. According to the RFCs, a discarded
 * packet has no effect.
 */
function isSilencedByDiscards({ peer }: InteropCase, { isUs }: PairMember): boolean {
  return !isUs && peer === 'keepalived';
}

/**
 * Another router uses our VRID with different addresses. RFC 9568 section 7.1 lets a receiver compare the lists (MAY)
 * and log a mismatch. RFC 3768 section 7.1 makes a receiver that compares them discard the packet, unless the sender is
 * the address owner. We log and accept it from a configured peer, because two directors whose lists differ during a
 * change must not both become MASTER. FRR, and keepalived since 2.3.3, accept it from any router. With multicast, the
 * other router is not our peer here, so we ignore it and become MASTER for our own addresses. Debian's keepalived 2.2.7
 * always does that.
 */
async function vridClash(pair: RouterPair): Promise<void> {
  const { capture, first, second, testCase } = pair;
  if (!second.isUs && testCase.peer === 'keepalived') {
    await expectTwoMasters(pair);
    return;
  }
  const sinceMs = Date.now();
  await second.router.start();
  if (second.isUs && testCase.transport === 'multicast') {
    await expectAdverts(pair, second, 4);
    await expectHeldVips(first, 'all');
    await expectHeldVips(second, 'all');
    return;
  }
  const advert = await capture.next(first.router.source, sinceMs + getMasterDownMs(pair));
  await expectSilent(pair, second, first, advert.atMs);
  expect(capture.last(second.router.source)).toBeUndefined();
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'none');
}

/**
 * Version 2 discards advertisements with a different interval (RFC 3768 section 7.1). Version 3 adopts the MASTER's
 * interval (RFC 9568 section 6.1).
 */
async function intervalMismatch(pair: RouterPair): Promise<void> {
  const { capture, first, second, testCase } = pair;
  if (testCase.version === 2) {
    await expectTwoMasters(pair);
    return;
  }
  await second.router.start();
  const advert = await capture.next(first.router.source, Date.now());
  // With its own interval, a quarter of the MASTER's, the BACKUP would time out between any two advertisements. That
  // may happen once, before it receives the first one, and then it steps down immediately.
  await expectSilent(pair, second, first, advert.atMs + second.conf.intervalMs);
  await expectHeldVips(first, 'all');
  await expectHeldVips(second, 'none');
}

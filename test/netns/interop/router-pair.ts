/**
 * Sets up a segment with our VRRP process and a peer, one of them MASTER, and a packet capture on the peer's interface.
 */
import { masterDownMs, skewMs } from '../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { VrrpLan } from '../vrrp/lan.ts';
import type { PacketCapture } from '../vrrp/packet-capture.ts';
import { expectValidAdverts } from './assertions.ts';
import { createFrrRouter } from './frr.ts';
import { createKeepalivedRouter } from './keepalived.ts';
import { createLvsRouter } from './lvs-vrrp.ts';
import type { InteropCase } from './matrix.ts';
import { getHostAddress, type InteropRouter, type RouterConf } from './router.ts';

/** Extra time allowed for a loaded machine. */
export const TOLERANCE_MS = 2000;
/** The shortest intervals that are reliable on a loaded machine. Version 2 supports only whole seconds. */
const INTERVAL_MS = { 2: 1000, 3: 500 } as const;

export interface PairMember {
  readonly isUs: boolean;
  readonly router: InteropRouter;
  readonly conf: RouterConf;
}

/** `first` becomes MASTER before `second` is started. */
export interface RouterPair {
  readonly testCase: InteropCase;
  readonly capture: PacketCapture;
  readonly first: PairMember;
  readonly second: PairMember;
}

/** The settings that a scenario overrides for each router. The rest comes from the test case. */
export interface PairOverrides {
  readonly first?: Partial<RouterConf>;
  readonly second?: Partial<RouterConf>;
}

/** RFC 9568 section 5.2.9 requires the link-local address first. */
export function getVips({ family }: InteropCase, number = 100): string[] {
  return family === 4 ? [`10.9.0.${number}`] : [`fe80::${number}`, `fd09::${number}`];
}

function buildRouterConf(
  testCase: InteropCase,
  role: 'first' | 'second',
  isUs: boolean,
  change: Partial<RouterConf>,
): RouterConf {
  const { version, family, transport, peer } = testCase;
  return {
    version,
    family,
    transport,
    priority: role === 'first' ? 200 : 100,
    preempt: false,
    intervalMs: INTERVAL_MS[version],
    vips: getVips(testCase),
    // Cover both variants: a matching password with multicast, and no password with unicast.
    password: version === 2 && peer === 'keepalived' && transport === 'multicast' ? 's3cret' : null,
    peer: getHostAddress(isUs ? 'them' : 'us', family),
    ...change,
  };
}

/**
 * Sets up the pair, runs the scenario, and cleans up.
 * @param play - called when the first router is MASTER and the second is not yet started
 */
export async function withRouterPair(
  testCase: InteropCase,
  overrides: PairOverrides,
  play: (pair: RouterPair) => Promise<void>,
): Promise<void> {
  const lan = new VrrpLan();
  try {
    lan.addHost('us', { eth1: ['10.9.0.1', 'fd09::1'] });
    lan.addHost('them', { eth1: ['10.9.0.2', 'fd09::2'] });
    const capture = await lan.startCapture({ host: 'them' });
    const createMember = (role: 'first' | 'second'): PairMember => {
      const isUs = (role === 'first') === (testCase.master === 'us');
      const make = isUs ? createLvsRouter : testCase.peer === 'keepalived' ? createKeepalivedRouter : createFrrRouter;
      const conf = buildRouterConf(testCase, role, isUs, overrides[role] ?? {});
      return { isUs, conf, router: make(lan, isUs ? 'us' : 'them', conf) };
    };
    const pair: RouterPair = {
      testCase,
      capture,
      first: createMember('first'),
      second: createMember('second'),
    };
    await pair.first.router.start();
    await capture.next(pair.first.router.source, 0);
    await play(pair);
    expectValidAdverts(pair);
  } finally {
    lan.close();
  }
}

/** Starts the second router and waits until the first has advertised twice. */
export async function startSecond({ capture, first, second }: RouterPair): Promise<void> {
  await second.router.start();
  const sinceMs = Date.now();
  await capture.next(first.router.source, (await capture.next(first.router.source, sinceMs)).atMs);
}

/** Returns the second router's master_down time: three intervals plus the skew time. */
export function getMasterDownMs({ first, second }: RouterPair): number {
  const { version, priority } = second.conf;
  return masterDownMs(version, priority, version === 3 ? first.conf.intervalMs : second.conf.intervalMs);
}

export function getSkewMs({ second: { conf } }: RouterPair): number {
  return skewMs(conf.version, conf.priority, conf.intervalMs);
}

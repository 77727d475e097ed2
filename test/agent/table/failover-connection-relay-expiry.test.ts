import { describe, expect, it } from 'vitest';
import {
  createRelayProgress,
  findRelayEndReason,
  type RelayObservation,
  updateRelayProgress,
} from '../../../src/agent/table/failover-connection-relay-expiry.ts';
import type { Address } from '../../../src/model/address.ts';

const ORDER = { instance: 'public', director: 'lb1', to: '10.77.1.11' as Address, since: 1_000_000 };
const now = (afterMs: number, more: Partial<RelayObservation> = {}): RelayObservation => ({
  wall: ORDER.since + afterMs,
  isMaster: true,
  connections: 0,
  syncs: true,
  advertIntervalMs: 1000,
  ...more,
});

/**
 * Updates the relay once a second, as the agent does.
 * @returns when and why it ends
 */
function runUntilEnd(observe: (afterMs: number) => Partial<RelayObservation>): [number, string] {
  let progress = createRelayProgress(ORDER);
  for (let afterMs = 0; afterMs <= 700_000; afterMs += 1000) {
    const current = now(afterMs, observe(afterMs));
    progress = updateRelayProgress(progress, current);
    const reason = findRelayEndReason(progress, current);
    if (reason !== null) return [afterMs, reason];
  }
  return [Number.POSITIVE_INFINITY, ''];
}

describe('a relay', () => {
  it.each<[string, (afterMs: number) => Partial<RelayObservation>, [number, string]]>([
    ['ends after the idle timeout without connections', () => ({}), [80_000, 'no relayed connections remain']],
    ['counts the idle timeout from the last connection', (ms) => ({ connections: ms < 30_000 ? 3 : 0 }), [110_000, 'no relayed connections remain']],
    ['lasts ten minutes at most', () => ({ connections: 3 }), [600_000, 'the time limit was reached']],
    ['lasts ten minutes without connection sync, because idle connections can resume', () => ({ syncs: false }), [600_000, 'the time limit was reached']],
    ['ends when the director loses the MASTER role', (ms) => ({ isMaster: ms < 20_000, connections: 3 }), [20_000, 'this director is no longer MASTER of public']],
    ['ends when the director never becomes MASTER', () => ({ isMaster: false }), [15_000, 'this director did not become MASTER of public']],
    ['waits longer for the takeover if the advertisement interval is long', () => ({ isMaster: false, advertIntervalMs: 10_000 }), [60_000, 'this director did not become MASTER of public']],
    ['continues while the VRRP process does not report the role', (ms) => ({ isMaster: ms < 5000 ? true : undefined, connections: 1 }), [600_000, 'the time limit was reached']],
  ])('%s', (_name, observe, ended) => {
    expect(runUntilEnd(observe)).toEqual(ended);
  }); // biome-ignore format: a table

  it('ends if the clock is set back by more than a minute', () => {
    expect(findRelayEndReason(createRelayProgress(ORDER), now(-61_000))).toBe('the time limit was reached');
    expect(findRelayEndReason(createRelayProgress(ORDER), now(-1000))).toBeNull();
  });
});

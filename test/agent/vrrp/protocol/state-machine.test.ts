/**
 * Table-driven tests of the state machine. Each row has a state, an event and the expected result, and cites its RFC
 * section. Rows marked `extension`, `hand-over`, `lame duck` or `relay` test behaviour beyond the RFC.
 */
import { describe, expect, it } from 'vitest';
import type { InstanceSetup } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import type { Effect, Instance, InstanceEvent } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { newInstance } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { nextDeadlineMs, step } from '../../../../src/agent/vrrp/protocol/state-machine.ts';
import { masterDownMs } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import type { Advertisement } from '../../../../src/agent/wire/vrrp.ts';
import { address, GARP, instanceSetup as setup, VIRTUAL_ADDRESS as VIP } from './config-fixtures.ts';

const NOW = 100_000;
const [LOW, HIGH, FOREIGN] = [address('10.9.0.1'), address('10.9.0.3'), address('10.9.0.9')];
const adv = (priority: number, advertIntervalMs = 1000): Advertisement => ({
  version: 3,
  vrid: 51,
  priority,
  addresses: [VIP.address],
  advertIntervalMs,
  authentication: null,
});
const advertEvent = (priority: number, source = LOW, advertIntervalMs = 1000): InstanceEvent => ({
  type: 'advertisement',
  advertisement: adv(priority, advertIntervalMs),
  source,
});

const init = (more: Partial<InstanceSetup> = {}): Instance => newInstance(setup(more), NOW - 50_000);
/** An instance that became BACKUP 1 s ago. */
const backup = (more: Partial<InstanceSetup> = {}): Instance =>
  step(init(more), { type: 'startup', found: 'absent' }, NOW - 1000).instance;
/** A MASTER that last advertised 400 ms ago and has no announcements pending. */
function master(more: Partial<InstanceSetup> = {}): Instance {
  const fresh = step({ ...init(more), holdsAddresses: true }, { type: 'startup', found: 'fresh' }, NOW - 400).instance;
  return { ...fresh, advertsSent: 0 };
}
/** lvsctl directors at 10.9.0.1 and 10.9.0.3, and a foreign router at 10.9.0.9. */
const PEERS = { peers: [LOW, HIGH, FOREIGN], managed: [LOW, HIGH] };
const YIELD = { type: 'hand-over', cause: 'asked', deadlineMs: NOW + 5000 } as const;
/** A MASTER that has just started a hand-over. */
const handingOver = (event: InstanceEvent = YIELD, more: Partial<InstanceSetup> = {}): Instance =>
  step(master({ ...PEERS, ...more }), event, NOW).instance;
const STOP = { type: 'shutdown', release: true, cause: 'x', awaitSuccessor: true } as const;
const SOFT = { type: 'faults', faults: ['x'], canServe: true } as const;
/** Moves the timers as if the hand-over had been running for four seconds. */
const nearDeadline = (instance: Instance): Instance => ({
  ...instance,
  lastAdvertMs: NOW + 4000,
  advertAtMs: NOW + 6000,
  addressRefreshAtMs: NOW + 6000,
});
/** A BACKUP that has just become a lame duck. */
const lameDuck = (): Instance => step(handingOver(), advertEvent(50), NOW).instance;
/** A BACKUP that has just received priority 0 from a director. */
const successor = (more: Partial<InstanceSetup> = {}): Instance =>
  step(backup({ ...PEERS, ...more }), advertEvent(0), NOW).instance;
const SKEW = 609.375;
const QUICK = { advertIntervalMs: 100 };

const fault = (): Instance =>
  step(backup(), { type: 'faults', faults: ['interface eth1 is down'] }, NOW - 500).instance;
const down = (priority = 100, interval = 1000): number => masterDownMs(3, priority, interval);

/** Formats an effect as short text: `send 100`, `add 5`, `announce 5`, `BACKUP→MASTER`. */
function formatEffect(effect: Effect): string {
  switch (effect.type) {
    case 'send':
      return `send ${effect.advertisement.priority}`;
    case 'add-addresses':
      return `add ${effect.lifetimeSeconds}`;
    case 'refresh-addresses':
      return `refresh ${effect.lifetimeSeconds}`;
    case 'delete-addresses':
      return 'delete';
    case 'silence-addresses':
      return `silence ${effect.lifetimeSeconds}`;
    case 'unsilence-addresses':
      return 'unsilence';
    case 'prepare-relay':
      return `relay to ${effect.to}`;
    case 'hand-over':
      return `hand-over ${effect.outcome}`;
    case 'announce':
      return `announce ${effect.rounds}`;
    case 'probe':
      return `probe ${effect.addresses.join(' ')}`;
    case 'transition':
      return `${effect.from}→${effect.to}`;
    case 'unexpected':
      return 'unexpected';
  }
}

interface Row {
  readonly title: string;
  readonly from: Instance;
  readonly event: InstanceEvent;
  readonly atMs?: number;
  readonly effects: readonly string[];
  readonly becomes?: Partial<Instance>;
}

const TIME: InstanceEvent = { type: 'time' };
// biome-ignore format: a table
const ROWS: readonly Row[] = [
  // RFC 9568 section 6.4.1, Initialize
  { title: '6.4.1 any other router becomes BACKUP and sets the Active_Down_Timer', from: init(), event: { type: 'startup', found: 'absent' }, effects: ['INIT→BACKUP'], becomes: { masterDownAtMs: NOW + down(), advertAtMs: null } },
  { title: '6.4.1 the address owner becomes MASTER immediately', from: init({ basePriority: 255 }), event: { type: 'startup', found: 'absent' }, effects: ['send 255', 'add 5', 'announce 5', 'INIT→MASTER'], becomes: { advertAtMs: NOW + 1000, masterDownAtMs: null } },
  { title: 'extension: adopting VIPs causes no announcement and no transition effect', from: init(), event: { type: 'startup', found: 'fresh' }, effects: ['send 100', 'add 5'], becomes: { state: 'MASTER', advertAtMs: NOW + 1000 } },
  { title: 'extension: with stale VIPs, waits only one interval', from: init(), event: { type: 'startup', found: 'stale' }, effects: ['INIT→BACKUP'], becomes: { masterDownAtMs: NOW + 1000, holdsAddresses: true } },
  { title: 'extension: a start with a fault deletes stale VIPs', from: { ...init(), faults: ['x'] }, event: { type: 'startup', found: 'stale' }, effects: ['delete', 'INIT→FAULT'] },
  // RFC 9568 section 6.4.2, Backup
  { title: '6.4.2 shutdown', from: backup(), event: { type: 'shutdown', release: true, cause: 'x' }, effects: ['BACKUP→INIT'], becomes: { masterDownAtMs: null } },
  { title: '6.4.2 Active_Down_Timer fires', from: backup(), event: TIME, atMs: NOW - 1000 + down(), effects: ['send 100', 'add 5', 'announce 5', 'BACKUP→MASTER'], becomes: { masterDownAtMs: null, advertAtMs: NOW - 1000 + down() + 1000 } },
  { title: '6.4.2 nothing happens before the Active_Down_Timer fires', from: backup(), event: TIME, atMs: NOW - 1000 + down() - 0.01, effects: [] },
  { title: '6.4.2 priority 0 sets the timer to the skew time', from: backup(), event: advertEvent(0), effects: [], becomes: { masterDownAtMs: NOW + 609.375 } },
  { title: '6.4.2 a higher priority resets the timer', from: backup(), event: advertEvent(101), effects: [], becomes: { masterDownAtMs: NOW + down(), master: LOW } },
  { title: '6.4.2 an equal priority resets the timer', from: backup({ preempt: true }), event: advertEvent(100), effects: [], becomes: { masterDownAtMs: NOW + down() } },
  { title: '6.4.2 the interval of the MASTER is learned', from: backup(), event: advertEvent(200, LOW, 250), effects: [], becomes: { masterAdvertMs: 250, masterDownAtMs: NOW + down(100, 250) } },
  { title: 'RFC 3768 6.4.2: version 2 keeps its own interval', from: backup({ version: 2 }), event: advertEvent(200, LOW, 5000), effects: [], becomes: { masterAdvertMs: 1000, masterDownAtMs: NOW + 3609.375 } },
  { title: '6.4.2 a lower priority resets the timer if Preempt_Mode is false', from: backup(), event: advertEvent(99), effects: [], becomes: { masterDownAtMs: NOW + down(), master: LOW } },
  { title: '6.4.2 a lower priority is discarded if Preempt_Mode is true', from: backup({ preempt: true }), event: advertEvent(99), effects: [], becomes: { masterDownAtMs: NOW - 1000 + down(), master: null } },
  { title: 'extension: preempt_delay starts at the first lower-priority advertisement', from: backup({ preempt: true, preemptDelayMs: 5000 }), event: advertEvent(99), effects: [], becomes: { masterDownAtMs: NOW + down(), preemptFromMs: NOW + 5000 } },
  { title: 'extension: does not preempt after a requested hand-over', from: { ...backup({ preempt: true }), yielded: true }, event: advertEvent(99), effects: [], becomes: { masterDownAtMs: NOW + down() } },
  { title: 'extension: still does not preempt while the priority of the successor is unchanged', from: { ...backup({ preempt: true }), yielded: true, masterPriority: 99 }, event: advertEvent(99), effects: [], becomes: { yielded: true, masterDownAtMs: NOW + down() } },
  { title: 'extension: preempts again when the priority of the successor drops', from: { ...backup({ preempt: true }), yielded: true, master: LOW, masterPriority: 99 }, event: advertEvent(69), effects: [], becomes: { yielded: false, masterDownAtMs: NOW - 1000 + down() } },
  { title: 'extension: a lower priority from a different router is not a priority drop', from: { ...backup({ preempt: true }), yielded: true, master: HIGH, masterPriority: 99 }, event: advertEvent(69), effects: [], becomes: { yielded: true, master: LOW, masterPriority: 69 } },
  { title: 'extension: priority 0 from the successor is not a priority drop', from: { ...backup({ preempt: true }), yielded: true, masterPriority: 99 }, event: advertEvent(0), effects: [], becomes: { yielded: true, masterPriority: 99 } },
  { title: 'extension: deletes stale VIPs when a MASTER advertises', from: { ...backup(), holdsAddresses: true }, event: advertEvent(99), effects: ['delete'], becomes: { holdsAddresses: false } },
  { title: 'extension: waits one more interval while the start gate is closed', from: { ...backup(), waitingFor: 'x' }, event: TIME, atMs: NOW + 4000, effects: [], becomes: { masterDownAtMs: NOW + 5000 } },
  { title: 'extension: a sync group member waits for its group when its timer fires', from: backup({ syncGroup: 'g' }), event: TIME, atMs: NOW + 4000, effects: [], becomes: { state: 'BACKUP', wantsMaster: true, masterDownAtMs: null } },
  { title: 'extension: a sync group member becomes MASTER when its group is promoted', from: { ...backup({ syncGroup: 'g' }), wantsMaster: true, masterDownAtMs: null }, event: { type: 'promote' }, effects: ['send 100', 'add 5', 'announce 5', 'BACKUP→MASTER'], becomes: { wantsMaster: false } },
  { title: 'extension: a sync group member is no longer ready when a MASTER advertises', from: { ...backup({ syncGroup: 'g' }), wantsMaster: true, masterDownAtMs: null }, event: advertEvent(99), effects: [], becomes: { wantsMaster: false, masterDownAtMs: NOW + down() } },
  { title: 'extension: a BACKUP with a fault enters FAULT', from: backup(), event: { type: 'faults', faults: ['x'] }, effects: ['BACKUP→FAULT'], becomes: { masterDownAtMs: null } },
  { title: 'extension: a priority change shifts the running timer', from: backup(), event: { type: 'priority', priority: 90 }, effects: [], becomes: { priority: 90, masterDownAtMs: NOW - 1000 + down(90) } },
  { title: 'extension: a BACKUP ignores a demotion', from: backup(), event: { type: 'demote', cause: 'x', yielded: true }, effects: [], becomes: { state: 'BACKUP' } },
  // RFC 9568 section 6.4.3, Active
  { title: '6.4.3 shutdown: priority 0', from: master(), event: { type: 'shutdown', release: true, cause: 'x' }, effects: ['send 0', 'delete', 'MASTER→INIT'], becomes: { advertAtMs: null } },
  { title: 'extension: a restart sends nothing and keeps the VIPs', from: master(), event: { type: 'shutdown', release: false, cause: 'x' }, effects: [], becomes: { state: 'INIT', holdsAddresses: true } },
  { title: '6.4.3 Adver_Timer fires', from: master(), event: TIME, atMs: NOW + 603, effects: ['send 100', 'refresh 5'], becomes: { advertAtMs: NOW + 1600 } },
  { title: 'extension: missed advertisements are skipped', from: master(), event: TIME, atMs: NOW + 2700, effects: ['send 100', 'refresh 5'], becomes: { advertAtMs: NOW + 3600 } },
  { title: '6.4.3 answers priority 0 immediately; extension: announces the VIPs', from: master(), event: advertEvent(0), effects: ['send 100', 'announce 5'], becomes: { advertAtMs: NOW + 1000, reclaimAtMs: NOW + 5000 } },
  { title: '6.4.3 a higher priority wins; extension: the loser sends a final advertisement', from: master(), event: advertEvent(101), effects: ['delete', 'send 100', 'MASTER→BACKUP'], becomes: { masterDownAtMs: NOW + down(), advertAtMs: null, master: LOW } },
  { title: '6.4.3 the loser adopts the interval of the winner', from: master(), event: advertEvent(101, LOW, 250), effects: ['delete', 'send 100', 'MASTER→BACKUP'], becomes: { masterDownAtMs: NOW + down(100, 250) } },
  { title: '6.4.3 with equal priority, the higher address wins', from: master(), event: advertEvent(100, HIGH), effects: ['delete', 'send 100', 'MASTER→BACKUP'] },
  { title: '6.4.3 answers an equal priority from a lower address immediately', from: master(), event: advertEvent(100, LOW), effects: ['send 100', 'announce 5'], becomes: { state: 'MASTER', advertAtMs: NOW + 1000 } },
  { title: '6.4.3 answers a lower priority immediately', from: master(), event: advertEvent(99, HIGH), effects: ['send 100', 'announce 5'], becomes: { state: 'MASTER', reclaimAtMs: NOW + 5000 } },
  { title: 'extension: a MASTER with a fault sends priority 0 and enters FAULT', from: master(), event: { type: 'faults', faults: ['x'] }, effects: ['send 0', 'delete', 'MASTER→FAULT'] },
  { title: 'extension: a demoted MASTER without peers resigns immediately', from: master(), event: { type: 'demote', cause: 'x', yielded: true }, effects: ['send 0', 'delete', 'MASTER→BACKUP'], becomes: { yielded: true, masterDownAtMs: NOW + down() } },
  { title: 'extension: restores a VIP that another program deleted', from: master(), event: { type: 'addresses-removed', addresses: [VIP.address] }, effects: ['add 5', 'announce 1'] },
  { title: 'extension: ignores the deletion of an address that is not its VIP', from: master(), event: { type: 'addresses-removed', addresses: [LOW] }, effects: [] },
  { title: 'extension: stays MASTER after a stall if it has no peers', from: master({ transport: 'unicast', peers: [] }), event: TIME, atMs: NOW - 400 + down() + 1, effects: ['send 100', 'refresh 5'], becomes: { state: 'MASTER' } },
  { title: 'extension: steps down before sending after a stall longer than master_down', from: master(), event: TIME, atMs: NOW - 400 + down() + 1, effects: ['delete', 'MASTER→BACKUP'], becomes: { advertsSent: 0 } },
  { title: 'extension: after a stall, waits only one interval plus the skew time for a successor', from: master(), event: TIME, atMs: NOW + 10_000, effects: ['delete', 'MASTER→BACKUP'], becomes: { masterDownAtMs: NOW + 10_000 + down() - 2000 } },
  { title: 'extension: after a stall, accepts a lower-priority successor', from: master(), event: advertEvent(99), atMs: NOW - 400 + down() + 1, effects: ['delete', 'MASTER→BACKUP'], becomes: { master: LOW } },
  { title: 'extension: stays MASTER after a delay within master_down', from: master(), event: TIME, atMs: NOW - 400 + down(), effects: ['send 100', 'refresh 5'], becomes: { state: 'MASTER' } },
  { title: 'extension: refreshes announcements periodically', from: { ...master(), advertAtMs: NOW + 61_000, lastAdvertMs: NOW + 59_600, addressRefreshAtMs: NOW + 61_000 }, event: TIME, atMs: NOW + 59_600, effects: ['announce 1'] },
  // Extension: the planned hand-over, on the old MASTER
  { title: 'hand-over: sends priority 0 on request and keeps serving', from: master(PEERS), event: YIELD, effects: ['send 0', 'hand-over begun'], becomes: { state: 'MASTER', holdsAddresses: true, advertAtMs: NOW + 1000, announceRefreshAtMs: null } },
  { title: 'hand-over: is refused with unicast and no peers', from: master({ transport: 'unicast' }), event: YIELD, effects: ['hand-over kept'], becomes: { state: 'MASTER', handingOver: null } },
  { title: 'hand-over: starts with multicast even if no peer is known', from: master(), event: YIELD, effects: ['send 0', 'hand-over begun'], becomes: { state: 'MASTER' } },
  { title: 'hand-over: a second request does not change the deadline', from: handingOver(), event: { ...YIELD, deadlineMs: NOW + 9000 }, effects: [], becomes: { handingOver: expect.objectContaining({ deadlineMs: NOW + 5000 }) } },
  { title: 'hand-over: repeats priority 0 every interval and renews the VIPs', from: handingOver(), event: TIME, atMs: NOW + 1000, effects: ['send 0', 'refresh 5'], becomes: { advertAtMs: NOW + 2000 } },
  { title: 'hand-over: completes when a successor of lower priority advertises', from: handingOver(), event: advertEvent(50), effects: ['silence 600', 'MASTER→BACKUP'], becomes: { state: 'BACKUP', yielded: true, master: LOW, lameDuck: { untilMs: NOW + 600_000 }, holdsAddresses: false, handingOver: null, masterDownAtMs: NOW + down() } },
  { title: 'hand-over: deletes the VIPs if the successor is a foreign router', from: handingOver(), event: advertEvent(50, FOREIGN), effects: ['delete', 'MASTER→BACKUP'], becomes: { lameDuck: null, yielded: true } },
  { title: 'hand-over: completes even if the packet of the successor is dropped for clock skew', from: handingOver(), event: { type: 'dropped', reason: 'hmac-stale', isAlive: true, source: LOW }, effects: ['silence 600', 'MASTER→BACKUP'], becomes: { dropped: { 'hmac-stale': 1 } } },
  { title: 'hand-over: ignores a packet with a wrong signature', from: handingOver(), event: { type: 'dropped', reason: 'hmac-wrong' }, effects: [], becomes: { state: 'MASTER' } },
  { title: 'hand-over: is cancelled if another MASTER also sends priority 0', from: handingOver(), event: advertEvent(0), effects: ['send 100', 'hand-over kept', 'announce 5'], becomes: { state: 'MASTER', handingOver: null } },
  { title: 'hand-over: continues during a stop if another MASTER also sends priority 0', from: handingOver(STOP), event: advertEvent(0), effects: [], becomes: { state: 'MASTER' } },
  { title: 'hand-over: stays MASTER if no peer takes over by the deadline', from: nearDeadline(handingOver()), event: TIME, atMs: NOW + 5000, effects: ['send 100', 'hand-over kept'], becomes: { state: 'MASTER', handingOver: null, cause: 'still MASTER: no peer took over within 5000 ms (asked)', advertAtMs: NOW + 6000, announceRefreshAtMs: NOW + 65_000 } },
  { title: 'hand-over: does not end before its deadline', from: nearDeadline(handingOver()), event: TIME, atMs: NOW + 4999, effects: [], becomes: { state: 'MASTER' } },
  { title: 'hand-over: is started by a stop', from: master(PEERS), event: STOP, effects: ['send 0', 'hand-over begun'], becomes: { state: 'MASTER', handingOver: expect.objectContaining({ towards: 'INIT', deadlineMs: NOW + 5000 }) } },
  { title: 'hand-over: stop waits 5 s at most', from: master({ ...PEERS, advertIntervalMs: 10_000 }), event: STOP, effects: ['send 0', 'hand-over begun'], becomes: { handingOver: expect.objectContaining({ deadlineMs: NOW + 5000 }) } },
  { title: 'hand-over: a stop without peers resigns immediately', from: master(), event: STOP, effects: ['send 0', 'delete', 'MASTER→INIT'] },
  { title: 'hand-over: a stop leaves the VIPs on the loopback for 60 s when the successor advertises', from: handingOver(STOP), event: advertEvent(50), effects: ['silence 60', 'MASTER→INIT'], becomes: { holdsAddresses: false } },
  { title: 'hand-over: a stop deletes the VIPs if no peer takes over', from: nearDeadline(handingOver(STOP)), event: TIME, atMs: NOW + 5000, effects: ['delete', 'MASTER→INIT'] },
  { title: 'hand-over: a stop replaces the plan of a requested hand-over', from: handingOver(), event: STOP, effects: [], becomes: { handingOver: expect.objectContaining({ towards: 'INIT', otherwise: 'let-go', sinceMs: NOW }) } },
  { title: 'hand-over: a restart sends nothing and keeps the VIPs', from: handingOver(), event: { type: 'shutdown', release: false, cause: 'x' }, effects: [], becomes: { state: 'INIT', holdsAddresses: true } },
  { title: 'hand-over: is started by a fault that leaves the VIPs usable', from: master(PEERS), event: SOFT, effects: ['send 0', 'hand-over begun'], becomes: { state: 'MASTER', faults: ['x'] } },
  { title: 'hand-over: after a fault, enters FAULT when the successor advertises', from: handingOver(SOFT), event: advertEvent(50), effects: ['silence 600', 'MASTER→FAULT'], becomes: { cause: 'x', lameDuck: { untilMs: NOW + 600_000 } } },
  { title: 'hand-over: after a fault, enters FAULT at the deadline without a successor', from: nearDeadline(handingOver(SOFT)), event: TIME, atMs: NOW + 7000, effects: ['delete', 'MASTER→FAULT'] },
  { title: 'hand-over: may stay MASTER if the fault clears before a peer takes over', from: handingOver(SOFT), event: { type: 'faults', faults: [] }, effects: [], becomes: { state: 'MASTER', handingOver: expect.objectContaining({ towards: 'BACKUP', otherwise: 'go-on' }) } },
  { title: 'hand-over: a sync group member still releases its VIPs if the fault clears', from: handingOver(SOFT, { syncGroup: 'g' }), event: { type: 'faults', faults: [] }, effects: [], becomes: { handingOver: expect.objectContaining({ towards: 'BACKUP', otherwise: 'let-go' }) } },
  { title: 'hand-over: resigns immediately if the interface fails', from: handingOver(), event: { type: 'faults', faults: ['x'] }, effects: ['send 0', 'delete', 'MASTER→FAULT'], becomes: { handingOver: null } },
  { title: 'hand-over: stops immediately if the interface fails during a stop', from: handingOver(STOP), event: { type: 'faults', faults: ['x'] }, effects: ['send 0', 'delete', 'MASTER→INIT'] },
  { title: 'hand-over: a fault that leaves the VIPs usable does not change a stop', from: handingOver(STOP), event: SOFT, effects: [], becomes: { handingOver: expect.objectContaining({ towards: 'INIT' }) } },
  { title: 'hand-over: a stall ends it and deletes the VIPs', from: handingOver(), event: TIME, atMs: NOW + down() + 1, effects: ['delete', 'MASTER→BACKUP'], becomes: { yielded: true } },
  { title: 'hand-over: a stall during a stop leads to INIT', from: handingOver(STOP), event: advertEvent(50), atMs: NOW + down() + 1, effects: ['delete', 'MASTER→INIT'] },
  { title: 'hand-over: a member demoted by its sync group releases its VIPs even without a successor', from: master(PEERS), event: { type: 'demote', cause: 'x', yielded: false }, effects: ['send 0', 'hand-over begun'], becomes: { handingOver: expect.objectContaining({ otherwise: 'let-go' }) } },
  { title: 'hand-over: a demotion by the sync group keeps the original cause', from: handingOver(), event: { type: 'demote', cause: 'x', yielded: false }, effects: [], becomes: { handingOver: expect.objectContaining({ cause: 'asked' }) } },
  { title: 'hand-over: becomes a lame duck when a successor takes over the sync group', from: handingOver(), event: { type: 'silence', cause: 'x' }, effects: ['silence 600', 'MASTER→BACKUP'] },
  { title: 'hand-over: sends priority 0 and becomes a lame duck when the sync group is preempted', from: master(PEERS), event: { type: 'silence', cause: 'x' }, effects: ['send 0', 'silence 600', 'MASTER→BACKUP'] },
  { title: 'hand-over: becomes a lame duck when a director preempts it', from: master(PEERS), event: advertEvent(101), effects: ['silence 600', 'send 100', 'MASTER→BACKUP'], becomes: { yielded: false, masterDownAtMs: NOW + down() } },
  { title: 'hand-over: deletes the VIPs when a foreign router preempts it', from: master(PEERS), event: advertEvent(101, FOREIGN), effects: ['delete', 'send 100', 'MASTER→BACKUP'], becomes: { lameDuck: null } },
  { title: 'lame duck: ends on request from the supervisor', from: lameDuck(), event: { type: 'end-lame-duck' }, effects: ['unsilence'], becomes: { lameDuck: null } },
  { title: 'lame duck: an ordinary BACKUP ignores the request to end', from: backup(), event: { type: 'end-lame-duck' }, effects: [] },
  { title: 'lame duck: ends when its time expires', from: { ...lameDuck(), masterDownAtMs: NOW + 601_000 }, event: TIME, atMs: NOW + 600_000, effects: ['unsilence'], becomes: { lameDuck: null, masterDownAtMs: NOW + 601_000 } },
  { title: 'lame duck: can become MASTER again', from: lameDuck(), event: TIME, atMs: NOW + down(), effects: ['send 100', 'add 5', 'unsilence', 'announce 5', 'BACKUP→MASTER'], becomes: { lameDuck: null, yielded: false } },
  { title: 'lame duck: a stop leaves the VIPs on the loopback for 60 s', from: lameDuck(), event: STOP, effects: ['silence 60', 'BACKUP→INIT'] },
  { title: 'lame duck: ends when the instance is removed from the configuration', from: lameDuck(), event: { type: 'shutdown', release: true, cause: 'x' }, effects: ['unsilence', 'BACKUP→INIT'] },
  { title: 'lame duck: a restart has no effects', from: lameDuck(), event: { type: 'shutdown', release: false, cause: 'x' }, effects: [], becomes: { state: 'INIT' } },
  { title: 'lame duck: is continued by the next process', from: init(PEERS), event: { type: 'startup', found: 'absent', silentMs: 7000 }, effects: ['INIT→BACKUP'], becomes: { lameDuck: { untilMs: NOW + 7000 } } },
  { title: 'lame duck: ends at start-up if the VIPs are also fresh on their interfaces', from: init(PEERS), event: { type: 'startup', found: 'fresh', silentMs: 7000 }, effects: ['send 100', 'add 5', 'unsilence'], becomes: { state: 'MASTER', lameDuck: null } },
  // Extension: the planned hand-over, on the successor
  { title: 'relay: is requested when a director sends priority 0', from: backup(PEERS), event: advertEvent(0), effects: ['relay to 10.9.0.1'], becomes: { masterDownAtMs: NOW + SKEW, relay: { to: LOW, handsOver: true, isReady: false, patienceEndsMs: NOW + 3000, dueMs: NOW + SKEW } } },
  { title: 'relay: is not requested when a foreign router sends priority 0', from: backup(PEERS), event: advertEvent(0, FOREIGN), effects: [], becomes: { masterDownAtMs: NOW + SKEW, relay: null } },
  { title: 'relay: a repeated priority 0 does not restart the skew timer', from: successor(), event: advertEvent(0), atMs: NOW + 400, effects: [], becomes: { masterDownAtMs: NOW + SKEW } },
  { title: 'relay: delays the takeover if it is not ready after the skew time', from: successor(), event: TIME, atMs: NOW + SKEW, effects: [], becomes: { state: 'BACKUP', masterDownAtMs: NOW + 3000 } },
  { title: 'relay: does not shorten the skew time if it is ready early', from: successor(), event: { type: 'relay-ready' }, atMs: NOW + 100, effects: [], becomes: { masterDownAtMs: NOW + SKEW, relay: expect.objectContaining({ isReady: true }) } },
  { title: 'relay: allows the takeover immediately if it is ready late', from: step(successor(), TIME, NOW + SKEW).instance, event: { type: 'relay-ready' }, atMs: NOW + 800, effects: [], becomes: { masterDownAtMs: NOW + 800 } },
  { title: 'relay: the takeover schedules an extra announcement for after the old MASTER steps down', from: step(successor(), { type: 'relay-ready' }, NOW + 100).instance, event: TIME, atMs: NOW + SKEW, effects: ['send 100', 'add 5', 'announce 5', 'BACKUP→MASTER'], becomes: { cause: '10.9.0.1 handed over', relay: null, announceAtMs: [NOW + SKEW + 250, ...[0, 1, 2, 3, 4].map(() => NOW + SKEW + 5000)] } },
  { title: 'relay: the takeover happens after the timeout if it is never ready', from: step(successor(), TIME, NOW + SKEW).instance, event: TIME, atMs: NOW + 3000, effects: ['send 100', 'add 5', 'announce 5', 'BACKUP→MASTER'] },
  { title: 'relay: the wait continues while the old MASTER repeats priority 0', from: step(step(successor(QUICK), TIME, NOW + 61).instance, advertEvent(0), NOW + 300).instance, event: TIME, atMs: NOW + down(100, 100), effects: [], becomes: { masterDownAtMs: NOW + 300 + down(100, 100) } },
  { title: 'relay: the wait ends when the old MASTER stops advertising', from: step(successor(QUICK), TIME, NOW + 61).instance, event: TIME, atMs: NOW + down(100, 100), effects: ['send 100', 'add 2', 'announce 5', 'BACKUP→MASTER'], becomes: { cause: '10.9.0.1 handed over' } },
  { title: 'hand-over: the successor ignores an overtaken advertisement of the old MASTER', from: step(step(successor(), { type: 'relay-ready' }, NOW + 100).instance, TIME, NOW + SKEW).instance, event: advertEvent(110), atMs: NOW + 1_200, effects: [], becomes: { state: 'MASTER' } },
  { title: 'relay: is dropped when the start gate closes', from: successor(), event: { type: 'gate', waitingFor: 'x' }, effects: [], becomes: { waitingFor: 'x', relay: null } },
  { title: 'relay: is dropped when the old MASTER cancels its hand-over', from: successor(), event: advertEvent(110), effects: [], becomes: { relay: null, masterDownAtMs: NOW + down() } },
  { title: 'relay: an unrequested relay-ready is ignored', from: backup(PEERS), event: { type: 'relay-ready' }, effects: [], becomes: { relay: null } },
  { title: 'relay: is requested before preempting a director', from: backup({ ...PEERS, preempt: true }), event: advertEvent(99), effects: ['relay to 10.9.0.1'], becomes: { masterDownAtMs: NOW - 1000 + down(), relay: expect.objectContaining({ handsOver: false, dueMs: null }) } },
  { title: 'relay: is requested only once', from: step(backup({ ...PEERS, preempt: true }), advertEvent(99), NOW - 100).instance, event: advertEvent(99), effects: [] },
  { title: 'relay: is not requested for priority 0 while the start gate is closed', from: { ...backup(PEERS), waitingFor: 'x' }, event: advertEvent(0), effects: [], becomes: { relay: null } },
  { title: 'relay: is not requested for preemption while the start gate is closed', from: { ...backup({ ...PEERS, preempt: true }), waitingFor: 'x' }, event: advertEvent(99), effects: [], becomes: { relay: null } },
  { title: 'relay: does not delay preemption if it is ready early', from: step(step(backup({ ...PEERS, preempt: true }), advertEvent(99), NOW).instance, { type: 'relay-ready' }, NOW + 100).instance, event: TIME, atMs: NOW - 1000 + down(), effects: ['send 100', 'add 5', 'announce 5', 'BACKUP→MASTER'], becomes: { cause: '10.9.0.1 was preempted (lower priority)' } },
  { title: 'relay: the cause of a sync group takeover names the old MASTER', from: { ...successor({ syncGroup: 'g' }), wantsMaster: true, masterDownAtMs: null }, event: { type: 'promote' }, effects: ['send 100', 'add 5', 'announce 5', 'BACKUP→MASTER'], becomes: { cause: expect.stringMatching(/ handed over; sync group g /) } },
  { title: 'relay: a sync group member is not ready until its relay is', from: successor({ syncGroup: 'g' }), event: TIME, atMs: NOW + SKEW, effects: [], becomes: { wantsMaster: false, masterDownAtMs: NOW + 3000 } },
  // Extension: FAULT
  { title: 'extension: an instance in FAULT ignores advertisements', from: fault(), event: advertEvent(255), effects: [], becomes: { state: 'FAULT', masterDownAtMs: null } },
  { title: 'extension: enters BACKUP when the fault clears', from: fault(), event: { type: 'faults', faults: [] }, effects: ['FAULT→BACKUP'], becomes: { masterDownAtMs: NOW + down() } },
  { title: 'extension: a different fault updates the cause', from: fault(), event: { type: 'faults', faults: ['y'] }, effects: [], becomes: { state: 'FAULT', cause: 'y' } },
];

describe('the transition table', () => {
  it.each(ROWS.map((row) => [row.title, row] as const))('%s', (_title, { from, event, atMs, effects, becomes }) => {
    const stepped = step(from, event, atMs ?? NOW);
    expect(stepped.effects.map(formatEffect)).toEqual(effects);
    if (becomes !== undefined) expect(stepped.instance).toMatchObject(becomes);
  });

  it('does not mutate its input and is deterministic', () => {
    for (const { from, event, atMs } of ROWS) {
      const before = JSON.stringify(from);
      const first = step(from, event, atMs ?? NOW);
      expect(JSON.stringify(from)).toBe(before);
      expect(step(JSON.parse(before) as Instance, event, atMs ?? NOW)).toEqual(first);
    }
  });

  it('leaves a timer running only in BACKUP, in MASTER and for a lame duck', () => {
    for (const { from, event, atMs } of ROWS) {
      const { instance } = step(from, event, atMs ?? NOW);
      const isLame = instance.state === 'FAULT' && instance.lameDuck !== null;
      const isWaiting = instance.state === 'BACKUP' || instance.state === 'MASTER' || isLame;
      expect(nextDeadlineMs(instance) !== null || instance.wantsMaster).toBe(isWaiting);
    }
  });

  it('emits a transition effect exactly when the state changes, except across a restart', () => {
    for (const { from, event, atMs } of ROWS) {
      const { instance, effects } = step(from, event, atMs ?? NOW);
      const hasTransition = effects.filter(({ type }) => type === 'transition').length > 0;
      const isRestart =
        (event.type === 'startup' && event.found === 'fresh') || (event.type === 'shutdown' && !event.release);
      expect(hasTransition || isRestart).toBe(from.state !== instance.state);
    }
  });
});

describe('an event that is not valid in the current state', () => {
  it.each<[string, Instance, InstanceEvent]>([
    ['INIT, promote', init(), { type: 'promote' }],
    ['INIT, shutdown', init(), { type: 'shutdown', release: true, cause: 'x' }],
    ['BACKUP, startup', backup(), { type: 'startup', found: 'absent' }],
    ['FAULT, startup', fault(), { type: 'startup', found: 'absent' }],
    ['MASTER, startup', master(), { type: 'startup', found: 'absent' }],
    ['MASTER, promote', master(), { type: 'promote' }],
    ['FAULT, promote', fault(), { type: 'promote' }],
  ])('%s: is reported as unexpected and changes nothing', (_name, from, event) => {
    const { instance, effects } = step(from, event, NOW);
    expect(instance).toBe(from);
    expect(effects).toEqual([{ type: 'unexpected', instance: 'public', state: from.state, event: event.type }]);
  });
});

describe('announcements', () => {
  it('are sent immediately, repeated after a delay and refreshed periodically', () => {
    let now = NOW + 3000;
    let { instance, effects } = step(
      backup({ garp: { ...GARP, count: 2, again: 3, againAfterMs: 2500, refreshMs: 60_000 } }),
      TIME,
      now,
    );
    const rounds: [number, number][] = [];
    for (const end = now + 125_000; now <= end;) {
      for (const effect of effects) if (effect.type === 'announce') rounds.push([now - NOW - 3000, effect.rounds]);
      now = nextDeadlineMs(instance) ?? end + 1;
      ({ instance, effects } = step(instance, TIME, now));
    }
    expect(rounds).toEqual([[0, 2], [2500, 3], [60_000, 1], [120_000, 1]]); // biome-ignore format: short
  });

  it('include the minimum interval between frames', () => {
    const { effects } = step(backup({ garp: { ...GARP, count: 3, intervalMs: 20 } }), TIME, NOW + 3000);
    expect(effects).toContainEqual(expect.objectContaining({ type: 'announce', rounds: 3, intervalMs: 20 }));
  });

  /** Returns the announcements as [time after `NOW`, rounds] while `events` are applied, until 20 s after `NOW`. */
  function announced(from: Instance, events: readonly (readonly [number, InstanceEvent])[]): [number, number][] {
    const rounds: [number, number][] = [];
    let instance = from;
    const take = (event: InstanceEvent, atMs: number): void => {
      const stepped = step(instance, event, atMs);
      instance = stepped.instance;
      for (const effect of stepped.effects) if (effect.type === 'announce') rounds.push([atMs - NOW, effect.rounds]);
    };
    const pass = (untilMs: number): void => {
      for (let next = nextDeadlineMs(instance); next !== null && next <= untilMs; next = nextDeadlineMs(instance))
        take(TIME, next);
    };
    for (const [atMs, event] of events) {
      pass(NOW + atMs);
      take(event, NOW + atMs);
    }
    pass(NOW + 20_000);
    return rounds;
  }

  it('are sent when a lower-priority MASTER is seen, and again after it has stopped advertising', () => {
    const reclaiming = master({ garp: { ...GARP, refreshMs: 0, lowerPriority: { count: 3, afterMs: 2000 } } });
    expect(announced(reclaiming, [[0, advertEvent(50)]])).toEqual([[0, 3], [2000, 3]]); // biome-ignore format: short
    const chatty = Array.from({ length: 50 }, (_, index) => [index * 100, advertEvent(50)] as const);
    expect(announced(reclaiming, chatty)).toEqual([[0, 3], [2000, 3], [4000, 3], [6900, 3]]); // biome-ignore format: short
    expect(announced(reclaiming, [[0, advertEvent(50)], [300, advertEvent(0)]])).toEqual([[0, 3], [2300, 3]]); // biome-ignore format: short
  });

  it('are not sent for a lower-priority MASTER if that count is 0', () => {
    const silent = master({ garp: { ...GARP, refreshMs: 15_000, lowerPriority: { count: 0, afterMs: 2000 } } });
    expect(announced(silent, [[0, advertEvent(50)]])).toEqual([[14_600, 1]]);
  });

  it('are cancelled when the instance leaves MASTER', () => {
    const { instance } = step(step(master(), advertEvent(50), NOW).instance, advertEvent(200), NOW + 10);
    expect(instance).toMatchObject({ state: 'BACKUP', announceAtMs: [], reclaimAtMs: null, reclaimedMs: null });
  });
});

describe('a new setup', () => {
  const other = { ...VIP, address: address('10.9.0.101') };
  it('replaces the VIPs of a MASTER without sending an advertisement', () => {
    const after = setup({ addresses: [other], advertised: [other.address] });
    const { instance, effects } = step(master(), { type: 'setup', setup: after }, NOW);
    expect(effects.map(formatEffect)).toEqual(['delete', 'add 5', 'announce 5']);
    expect(instance).toMatchObject({ state: 'MASTER', setup: after });
  });

  it('with a shorter interval brings the next advertisement forward', () => {
    const { instance } = step(master(), { type: 'setup', setup: setup({ advertIntervalMs: 100 }) }, NOW);
    expect(instance.advertAtMs).toBe(NOW + 100);
  });

  it('with different preemption settings restarts preempt_delay', () => {
    const waitsFrom = (more: Partial<InstanceSetup>): number | null => {
      const waiting = step(backup({ preemptDelayMs: 5000 }), advertEvent(99), NOW).instance;
      return step(waiting, { type: 'setup', setup: setup({ preemptDelayMs: 5000, ...more }) }, NOW).instance
        .preemptFromMs;
    };
    expect([waitsFrom({}), waitsFrom({ preempt: true }), waitsFrom({ preemptDelayMs: 6000 })]).toEqual([
      NOW + 5000,
      null,
      null,
    ]);
  });

  it('deletes no VIPs on a BACKUP', () => {
    expect(step(backup(), { type: 'setup', setup: setup({ addresses: [other] }) }, NOW).effects).toEqual([]);
  });
});

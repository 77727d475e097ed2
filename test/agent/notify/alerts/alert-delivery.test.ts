/** Tests the timing of alert delivery with a fake clock and a channel that accepts, rejects or hangs. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Delivery } from '../../../../src/agent/notify/alerts/alert-delivery.ts';
import { type Channel, type Receipt, RefusalError } from '../../../../src/agent/notify/alerts/channel.ts';
import { FailureStore } from '../../../../src/agent/notify/alerts/failure-store.ts';
import { Spool } from '../../../../src/agent/notify/alerts/spool.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { alert } from './alert-fixture.ts';

const ACCEPTED: Receipt = { answer: '250 ok', isComplete: true };
const neverAborted = new AbortController().signal;

let folder: string;
let clock: FakeClock;
let lines: string[];
let spool: Spool;
let sent: string[];
let sendError: Error | null;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'delivery-'));
  clock = new FakeClock(0, alert('').at);
  [lines, sent, sendError] = [[], [], null];
  spool = new Spool(createRuntime({ folder: join(folder, 'alerts'), journal: journal(), wall: () => clock.wall() }));
});
afterEach(async () => {
  await spool.flush();
  rmSync(folder, { recursive: true });
});

const journal = () =>
  new Journal(
    (line) => lines.push(line),
    () => 0,
  );
function createDelivery(change: Partial<Channel> = {}): Delivery {
  const channel: Channel = {
    name: 'mail',
    target: 'mail:25',
    batchDelayMs: 2_000,
    pauseMs: 60_000,
    maxBatchSize: 3,
    send: (alerts) => {
      sent.push(alerts.map(({ id }) => id).join(''));
      return sendError === null ? Promise.resolve(ACCEPTED) : Promise.reject(sendError);
    },
    ...change,
  };
  const failures = new FailureStore(createRuntime({ journal: journal() }), join(folder, 'failures.json'));
  return new Delivery(channel, { clock, random: () => 0, journal: journal(), spool, failures });
}
const nextTick = () => new Promise((resolve) => setImmediate(resolve));
async function advance(ms: number): Promise<void> {
  clock.advance(ms);
  await nextTick();
}
function add(delivery: Delivery, ids: string): void {
  for (const id of ids) void spool.add(alert(id), ['mail']);
  delivery.wake();
}

describe('a delivery', () => {
  it('batches a burst of alerts and pauses before the next batch', async () => {
    const delivery = createDelivery();
    add(delivery, 'a');
    await advance(1_999);
    add(delivery, 'b');
    expect(sent).toEqual([]);
    await advance(1);
    expect(sent).toEqual(['ab']);
    add(delivery, 'cdefg');
    await advance(59_999);
    expect(sent).toHaveLength(1);
    await advance(1);
    await advance(60_000);
    expect(sent).toEqual(['ab', 'cde', 'fg']);
    expect(clock.nextAtMs()).toBeUndefined();
    expect(lines[0]).toMatch(/^<6>sent 2 alerts by mail to mail:25 kind=alert code=alert\.sent/);
  });

  it('is retried with increasing delays and includes new alerts', async () => {
    const delivery = createDelivery();
    sendError = new Error('refused');
    add(delivery, 'a');
    await advance(2_000);
    expect(delivery.problem).toBe('cannot send 1 alert by mail to mail:25: refused');
    expect(lines[0]).toMatch(/^<4>cannot send 1 alert by mail to mail:25: refused; retrying in 3 s/);
    add(delivery, 'b');
    await advance(2_499);
    expect(sent).toEqual(['a']);
    await advance(1);
    await advance(5_000);
    expect(sent).toEqual(['a', 'ab', 'ab']);
    sendError = null;
    await advance(10_000);
    expect(sent).toHaveLength(4);
    expect([spool.pending('mail'), delivery.problem]).toEqual([[], null]);
    expect(lines.at(-1)).toContain('sent 2 alerts by mail to mail:25 on attempt 4');
  });

  it('never starts while another one is running', async () => {
    const { promise, resolve } = Promise.withResolvers<Receipt>();
    const delivery = createDelivery({ send: () => promise, batchDelayMs: 0, pauseMs: 0 });
    add(delivery, 'a');
    await advance(0);
    add(delivery, 'b');
    expect(clock.nextAtMs()).toBeUndefined();
    resolve(ACCEPTED);
    await nextTick();
    expect(spool.pending('mail').map(({ id }) => id)).toEqual(['b']);
    expect(clock.nextAtMs()).toBe(0);
  });

  it('raises an alarm if it is only partly successful', async () => {
    const delivery = createDelivery({ send: () => Promise.resolve({ answer: 'refused for x@y', isComplete: false }) });
    add(delivery, 'a');
    await advance(2_000);
    expect(lines.at(-1)).toMatch(/^<4>mail to mail:25: refused for x@y/);
    expect([spool.pending('mail'), delivery.problem]).toEqual([[], expect.stringContaining('refused for x@y')]);
  });

  it('drops alerts that have been pending for days', async () => {
    const delivery = createDelivery();
    sendError = new Error('refused');
    add(delivery, 'a');
    for (let hour = 0; hour < 80; hour++) await advance(3_600_000);
    expect(spool.pending('mail')).toEqual([]);
    expect(sent.length).toBeGreaterThan(10);
    expect(clock.nextAtMs()).toBeUndefined();
    expect(delivery.problem).toMatch(/^alerts by mail to mail:25 have failed since .*: refused;/);
  });

  it('waits as long as the server asks, even if new alerts arrive', async () => {
    const delivery = createDelivery();
    sendError = new RefusalError('HTTP 429', 'always', 90_000);
    add(delivery, 'a');
    await advance(2_000);
    add(delivery, 'b');
    await advance(89_999);
    expect(sent).toEqual(['a']);
    await advance(1);
    expect(sent).toEqual(['a', 'ab']);
  });

  it('gives up an alert with an unclear error only when it blocks another one', async () => {
    const delivery = createDelivery({ maxBatchSize: 1 });
    sendError = new RefusalError('error in the body', 'limited');
    add(delivery, 'a');
    for (let attempt = 0; attempt < 8; attempt++) await advance(600_000);
    add(delivery, 'b');
    for (let attempt = 0; attempt < 2; attempt++) await advance(600_000);
    expect(sent.join('')).toBe('aaaaaaaaab');
  });
});

describe('a rejected alert', () => {
  it('is not logged as sent, and raises an alarm that outlasts a restart until the channel works', async () => {
    const first = createDelivery();
    sendError = new RefusalError('HTTP 400', 'never');
    add(first, 'a');
    await advance(2_000);
    expect(spool.pending('mail')).toEqual([]);
    expect(lines).toEqual([expect.stringMatching(/HTTP 400; not retried: public is MASTER.* code=alert\.rejected/)]);
    const second = createDelivery();
    expect(second.problem).toBe(
      'alerts by mail to mail:25 have failed since 2026-11-21 09:38:52 UTC: HTTP 400; correct the cause, then run lvsctl alert test',
    );
    sendError = null;
    add(second, 'b');
    await advance(2_000);
    expect([second.problem, createDelivery().problem]).toEqual([null, null]);
  });
});

describe('a test alert', () => {
  it('raises the alarm if it fails, and is not retried', async () => {
    const delivery = createDelivery();
    sendError = new Error('refused');
    await expect(delivery.sendNow(alert('t'), neverAborted)).rejects.toThrow('refused');
    expect([delivery.problem, clock.nextAtMs()]).toEqual([expect.stringContaining('refused'), undefined]);
  });

  it('clears the alarm if it succeeds, and ends the wait of the queued alerts', async () => {
    const delivery = createDelivery();
    sendError = new RefusalError('HTTP 503', 'always', 600_000);
    add(delivery, 'a');
    await advance(2_000);
    sendError = null;
    await delivery.sendNow(alert('t'), neverAborted);
    expect(delivery.problem).toBeNull();
    await advance(2_000);
    expect(sent).toEqual(['a', 't', 'a']);
  });
});

describe('stopping the agent', () => {
  it('permanently sends all pending alerts without the batch delay', async () => {
    const delivery = createDelivery();
    add(delivery, 'abcde');
    await delivery.stop(true);
    expect(sent).toEqual(['abc', 'de']);
    add(delivery, 'f');
    await advance(100_000);
    expect(sent).toHaveLength(2);
  });

  it('permanently makes only one attempt if delivery fails', async () => {
    const delivery = createDelivery();
    sendError = new Error('refused');
    add(delivery, 'abcde');
    await delivery.stop(true);
    expect(sent).toEqual(['abc']);
    expect(spool.pending('mail')).toHaveLength(5);
  });

  it('for a restart leaves pending alerts to the next process', async () => {
    const delivery = createDelivery();
    add(delivery, 'a');
    await delivery.stop(false);
    await advance(100_000);
    expect(sent).toEqual([]);
  });

  it('aborts a delivery that takes too long', async () => {
    const send: Channel['send'] = (_alerts, signal) =>
      new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))));
    const delivery = createDelivery({ send });
    add(delivery, 'a');
    await advance(2_000);
    const stopped = delivery.stop(true);
    await advance(4_000);
    await stopped;
    expect(spool.pending('mail')).toHaveLength(1);
  });
});

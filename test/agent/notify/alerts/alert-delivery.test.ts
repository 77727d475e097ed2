/** Tests the timing of alert delivery with a fake clock and a channel that accepts, rejects or hangs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Channel, Delivery } from '../../../../src/agent/notify/alerts/alert-delivery.ts';
import { Spool } from '../../../../src/agent/notify/alerts/spool.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { alert } from './alert-fixture.ts';

let folder: string;
let clock: FakeClock;
let lines: string[];
let spool: Spool;
let sent: string[];
let sendError: string | null;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'delivery-'));
  clock = new FakeClock(0, alert('').at);
  [lines, sent, sendError] = [[], [], null];
  spool = new Spool({ folder, journal: journal(), wall: () => clock.wall() });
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
      return sendError === null ? Promise.resolve(undefined) : Promise.reject(new Error(sendError));
    },
    ...change,
  };
  return new Delivery(channel, { clock, random: () => 0, journal: journal(), spool });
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
    sendError = 'refused';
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
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const delivery = createDelivery({ send: () => promise, batchDelayMs: 0, pauseMs: 0 });
    add(delivery, 'a');
    await advance(0);
    add(delivery, 'b');
    expect(clock.nextAtMs()).toBeUndefined();
    resolve(undefined);
    await nextTick();
    expect(spool.pending('mail').map(({ id }) => id)).toEqual(['b']);
    expect(clock.nextAtMs()).toBe(0);
  });

  it('logs a warning if it is only partly successful', async () => {
    const delivery = createDelivery({ send: () => Promise.resolve('refused for x@y') });
    add(delivery, 'a');
    await advance(2_000);
    expect(lines.at(-1)).toMatch(/^<4>mail to mail:25: refused for x@y/);
  });

  it('drops alerts that have been pending for days', async () => {
    const delivery = createDelivery();
    sendError = 'refused';
    add(delivery, 'a');
    for (let hour = 0; hour < 80; hour++) await advance(3_600_000);
    expect(spool.pending('mail')).toEqual([]);
    expect(sent.length).toBeGreaterThan(10);
    expect(clock.nextAtMs()).toBeUndefined();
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
    sendError = 'refused';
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

import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { watchForDeadConnection } from '../../../../src/controller/transport/ssh/keepalive.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('gives a host up that says nothing for half a minute, once', () => {
  const giveUp = vi.fn();
  watchForDeadConnection(new PassThrough(), giveUp);
  vi.advanceTimersByTime(25_000);
  expect(giveUp).not.toHaveBeenCalled();
  vi.advanceTimersByTime(60_000);
  expect(giveUp).toHaveBeenCalledTimes(1);
});

it('is patient with one that says something now and then, whatever it is', () => {
  const giveUp = vi.fn();
  const stream = new PassThrough();
  watchForDeadConnection(stream, giveUp);
  for (let times = 0; times < 10; times++) {
    vi.advanceTimersByTime(20_000);
    stream.emit('data', Buffer.of(0));
  }
  expect(giveUp).not.toHaveBeenCalled();
});

it('asks no more once the connection is closed', () => {
  const giveUp = vi.fn();
  const stream = new PassThrough();
  watchForDeadConnection(stream, giveUp);
  stream.emit('close');
  vi.advanceTimersByTime(60_000);
  expect(giveUp).not.toHaveBeenCalled();
});

import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { watchForDeadConnection } from '../../../../src/controller/transport/ssh/keepalive.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('reports a timeout once after 30 s without data', () => {
  const giveUp = vi.fn();
  watchForDeadConnection(new PassThrough(), giveUp);
  vi.advanceTimersByTime(29_999);
  expect(giveUp).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(giveUp).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(60_000);
  expect(giveUp).toHaveBeenCalledTimes(1);
});

it('keeps a connection that occasionally receives any data', () => {
  const giveUp = vi.fn();
  const stream = new PassThrough();
  watchForDeadConnection(stream, giveUp);
  for (let times = 0; times < 10; times++) {
    vi.advanceTimersByTime(20_000);
    stream.emit('data', Buffer.of(0));
  }
  expect(giveUp).not.toHaveBeenCalled();
});

it('stops watching when the connection closes', () => {
  const giveUp = vi.fn();
  const stream = new PassThrough();
  watchForDeadConnection(stream, giveUp);
  stream.emit('close');
  vi.advanceTimersByTime(60_000);
  expect(giveUp).not.toHaveBeenCalled();
});

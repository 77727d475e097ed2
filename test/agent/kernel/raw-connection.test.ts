import { constants } from 'node:os';
import { expect, it } from 'vitest';
import { EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLRDHUP } from '../../../src/agent/kernel/poller.ts';
import { RawLine } from '../../../src/agent/kernel/raw-connection.ts';
import type { Rawio } from '../../../src/agent/kernel/rawio.ts';

/** @param results - of the kernel's recvmsg, in turn */
function heard(events: number, results: number[]): string[] {
  const told: string[] = [];
  new RawLine({ recvmsg: () => results.shift() } as unknown as Rawio, 3)
    .on('data', ({ length }: Buffer) => told.push(`${length} bytes`))
    .on('end', () => told.push('end'))
    .on('error', ({ message }: Error) => told.push(message))
    .ready(events);
  return told;
}

it('an end right behind the data is told without another question', () => {
  expect(heard(EPOLLIN | EPOLLRDHUP, [5])).toEqual(['5 bytes', 'end']);
});

it('a reset right behind the data is no end: an answer without a length would pass for whole', () => {
  const events = EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR;
  expect(heard(events, [5, -constants.errno.ECONNRESET])).toEqual(['5 bytes', 'ECONNRESET']);
});

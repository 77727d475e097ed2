import { constants } from 'node:os';
import { expect, it } from 'vitest';
import { RawConnection } from '../../../src/agent/kernel/raw-tcp-connection.ts';
import type { Rawio } from '../../../src/agent/kernel/rawio.ts';
import { EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLRDHUP } from '../../../src/agent/kernel/socket-poller.ts';

/** @param results - the return values of successive recvmsg calls */
function collectEvents(events: number, results: number[]): string[] {
  const emitted: string[] = [];
  new RawConnection({ recvmsg: () => results.shift() } as unknown as Rawio, 3)
    .on('data', ({ length }: Buffer) => emitted.push(`${length} bytes`))
    .on('end', () => emitted.push('end'))
    .on('error', ({ message }: Error) => emitted.push(message))
    .handleEvents(events);
  return emitted;
}

it('reports a FIN that follows the data without another read', () => {
  expect(collectEvents(EPOLLIN | EPOLLRDHUP, [5])).toEqual(['5 bytes', 'end']);
});

it('reports a reset after the data as an error, so that a response without a length is not taken as complete', () => {
  const events = EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR;
  expect(collectEvents(events, [5, -constants.errno.ECONNRESET])).toEqual(['5 bytes', 'ECONNRESET']);
});

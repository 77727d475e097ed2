import { describe, expect, it } from 'vitest';
import { withConnectDeadline } from '../../../src/controller/reach/connect-deadline.ts';
import { toHostFailure } from '../../../src/controller/reach/host-failure.ts';
import type { Connect, Connection, HostConnection } from '../../../src/controller/transport/ssh/connection.ts';

const host = (name: string) => ({ name }) as HostConnection;

function transport() {
  const waiting = new Map<string, { resolve: (connection: Connection) => void; reject: (error: Error) => void }>();
  const closed: string[] = [];
  const aborted: string[] = [];
  const connect: Connect = ({ name }, options) =>
    new Promise((resolve, reject) => {
      waiting.set(name, { resolve, reject });
      options?.signal?.addEventListener('abort', () => aborted.push(name));
    });
  const answer = (name: string) =>
    waiting.get(name)?.resolve({ close: async () => void closed.push(name) } as unknown as Connection);
  return { connect, answer, fail: (name: string) => waiting.get(name)?.reject(new Error('refused')), closed, aborted };
}

describe('withConnectDeadline', () => {
  it('times out a host that connects much later than the first, and closes its late connection', async () => {
    const { connect, answer, closed, aborted } = transport();
    const prompt = withConnectDeadline(connect, 20);
    const [one, other] = [
      prompt(host('lb1')),
      prompt(host('lb2')).catch((error: unknown) => toHostFailure('lb2', error)),
    ];
    answer('lb1');
    await one;
    expect(await other).toMatchObject({
      kind: 'unreachable',
      message: expect.stringContaining('SSH connection timed out'),
    });
    expect(aborted).toEqual(['lb2']);
    answer('lb2');
    await expect.poll(() => closed).toEqual(['lb2']);
  });

  it('starts the deadline only after a successful connection', async () => {
    const { connect, answer, fail, aborted } = transport();
    const prompt = withConnectDeadline(connect, 1);
    const [one, other] = [prompt(host('lb1')), prompt(host('lb2'))];
    fail('lb1');
    await expect(one).rejects.toThrow('refused');
    await new Promise((resolve) => setTimeout(resolve, 30));
    answer('lb2');
    await other;
    expect(aborted).toEqual([]);
  });
});

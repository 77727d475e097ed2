import { expect, it } from 'vitest';
import { withEndpointLock } from '../../../../src/agent/checks/probes/datagram-exchange.ts';

it('starts the next task for the same endpoints when the previous one has finished or failed', async () => {
  const started: string[] = [];
  const ends = new Map<string, (error?: Error) => void>();
  const task = (name: string) => () =>
    new Promise<string>((resolve, reject) => {
      started.push(name);
      ends.set(name, (error) => (error === undefined ? resolve(name) : reject(error)));
    });
  const all = [
    withEndpointLock('a', task('one')),
    withEndpointLock('a', task('two')),
    withEndpointLock('b', task('other')),
    withEndpointLock('a', task('three')),
  ];
  expect(started).toEqual(['one', 'other']);
  ends.get('one')?.(new Error('broken'));
  await expect(all[0]).rejects.toThrow('broken');
  await expect.poll(() => started).toEqual(['one', 'other', 'two']);
  ends.get('two')?.();
  await expect.poll(() => started).toEqual(['one', 'other', 'two', 'three']);
  for (const end of ends.values()) end();
  expect(await Promise.all(all.slice(1))).toEqual(['two', 'other', 'three']);
});

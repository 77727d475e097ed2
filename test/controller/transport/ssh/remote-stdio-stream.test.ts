import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { createProgramStream } from '../../../../src/controller/transport/ssh/remote-stdio-stream.ts';

it('reports the exit of a program that has ended before the first write', async () => {
  const channel = new PassThrough().on('error', () => {}).end();
  const exit = Promise.withResolvers();
  const launched = { channel, exit: exit.promise, stderr: () => 'no such socket', takeEarlyStderr: () => '' };
  const stream = createProgramStream({ host: { name: 'lb1', address: '192.0.2.11', port: 22 } }, launched);
  const failure = once(stream, 'error');
  await new Promise((done) => stream.write('request', done));
  exit.resolve({ exitCode: 1 });
  expect(await failure).toMatchObject([{ facts: { reason: { kind: 'shell-ended', stderr: 'no such socket' } } }]);
});

/** Wraps the stdin and stdout of a remote program as a stream. The stream emits an error if the program fails. */
import { Duplex } from 'node:stream';
import type { LaunchedProgram } from './launch-program.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';
import type { Session } from './session.ts';

export function createProgramStream(session: Session, launched: LaunchedProgram): Duplex {
  const { channel, exit, stderr } = launched;
  launched.takeEarlyStderr();
  const stream = new Duplex({
    read: () => {
      channel.resume();
    },
    write: (chunk, _encoding, done) => {
      // A write fails only if the program has ended, and its exit gives the better error.
      channel.write(chunk, () => done());
    },
    final: (done) => {
      channel.end();
      done();
    },
    destroy: (error, done) => {
      channel.destroy();
      channel.resume();
      done(error);
    },
  });
  channel.on('data', (chunk: Buffer) => {
    if (!stream.push(chunk)) channel.pause();
  });
  void exit.then(({ exitCode }) => {
    if (session.lost) stream.destroy(session.lost);
    else if (exitCode === 0) stream.push(null);
    else {
      const reason = { kind: 'shell-ended', step: null, exitCode, stderr: stderr().trim() } as const;
      stream.destroy(createConnectionFailure(session.host, 'command', reason));
    }
  });
  return stream;
}

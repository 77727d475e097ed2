/** A program of this machine as a channel of ssh2: `close` comes once, with the exit status. */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { Duplex, type Readable } from 'node:stream';
import type { Channel } from './session.ts';

const STDERR_KEPT = 4_000;

/**
 * @param failed - it could not be run
 * @param ended - called before `close`, with the last of its stderr
 */
export function channelOf(
  child: ChildProcessWithoutNullStreams,
  failed: (why: string) => void,
  ended: (code: number | null, said: string) => void = () => {},
): Channel {
  const { stdin, stdout, stderr } = child;
  const channel = new Duplex({
    emitClose: false,
    autoDestroy: false,
    read: () => {
      stdout.resume();
    },
    write: (chunk, _encoding, done) => {
      stdin.write(chunk, () => done());
    },
    final: (done) => {
      stdin.end(() => done());
    },
    destroy: (error, done) => {
      child.kill();
      done(error);
    },
  });
  stdout.on('data', (chunk: Buffer) => {
    if (!channel.push(chunk)) stdout.pause();
  });
  stdout.on('end', () => channel.push(null));
  let said = '';
  stderr.on('data', (chunk: Buffer) => {
    said = (said + chunk.toString('latin1')).slice(-STDERR_KEPT);
  });
  for (const side of [stdin, stdout, stderr]) side.on('error', () => {});
  child.on('error', (error) => failed(error.message));
  child.on('close', (code) => {
    ended(code, said);
    channel.emit('close', code);
  });
  return Object.assign(channel, { stderr: stderr as Readable });
}
